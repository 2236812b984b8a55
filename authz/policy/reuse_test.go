package policy

import (
	"encoding/json"
	"strings"
	"sync"
	"testing"
)

// describeParsed prints all that the parser has returned for a stored document.
func describeParsed(t *testing.T, doc *Document) string {
	text, err := json.Marshal(doc)
	if err != nil {
		t.Error(err)
	}
	return string(text)
}

// The scanner reuses its nodes, so each document has members and items where another has none.
var dissimilarDocuments = []string{
	`{"Statement":[{"Effect":"Allow","Action":["s3:GetObject","s3:PutObject"],"Resource":["arn:aws:s3:::secret/*","*"]}]}`,
	`{"Statement":[{"Effect":"Allow","Action":[],"Resource":[]}]}`,
	`{"Statement":[{},{},{}]}`,
	`{"Statement":{"Effect":"Deny","Action":"*","Resource":"*","Condition":{"StringLike":{"s3:prefix":["a","b"]},"Bool":{}}}}`,
	`{"Statement":{"Effect":"Allow","Effect":"Deny","Action":"*","Resource":"*"}}`,
	`{"Statement":[{"Effect":"Allow","Action":["s3:*"`,
	`{"Statement":{"Effect":"Allow","Action":"*","Resource":[` + strings.Repeat(`"arn:aws:s3:::b",`, maxReusedNodes) + `"*"]}}`,
	`{}`,
}

func TestNoDocumentGetsAPartOfAnother(t *testing.T) {
	var want []string
	for _, document := range dissimilarDocuments {
		scanJSON("{}") // takes the nodes of the pooled scanner
		want = append(want, describeParsed(t, ParseStored([]byte(document), Identity)))
	}
	var parsers sync.WaitGroup
	for i, first := range dissimilarDocuments {
		parsers.Go(func() {
			for j, second := range dissimilarDocuments {
				earlier := ParseStored([]byte(first), Identity)
				later := ParseStored([]byte(second), Identity)
				if got := describeParsed(t, earlier); got != want[i] {
					t.Errorf("document %d has changed document %d:\n got %s\nwant %s", j, i, got, want[i])
				}
				if got := describeParsed(t, later); got != want[j] {
					t.Errorf("document %d after document %d:\n got %s\nwant %s", j, i, got, want[j])
				}
			}
		})
	}
	parsers.Wait()
}

func TestScannedNodesOutliveTheNextDocument(t *testing.T) {
	for _, first := range dissimilarDocuments {
		root, err := scanJSON(first)
		want := formatOutcome(root, err)
		for _, second := range dissimilarDocuments {
			ParseStored([]byte(second), Identity)
			if got := formatOutcome(root, err); got != want {
				t.Fatalf("%s has changed the nodes of %s", second, first)
			}
		}
	}
}
