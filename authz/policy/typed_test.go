package policy

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

func TestTypedDocumentsAreEscapedExceptForOddNames(t *testing.T) {
	const rest = `"Action":"s3:*","Resource":"arn:aws:s3:::b/Отчёты/*"`
	for name, row := range map[string]struct{ statement, rejected string }{
		"any character in a key":         {`"Action":"s3:*","Resource":"arn:aws:s3:::b/Q1 – Anna’s 📷/*"`, ""},
		"any character in a prefix":      {rest + `,"Condition":{"StringLike":{"s3:prefix":["Anna’s – 📷/*"]}}`, ""},
		"an escaped dash in a bucket":    {`"Action":"s3:*","Resource":"arn:aws:s3:::a\u2013b/Ж"`, ""},
		"a dash in a bucket":             {`"Action":"s3:*","NotResource":["arn:aws:s3:::b/Ж","arn:aws:s3:::a–b/*"]`, "U+2013"},
		"a Cyrillic letter in a bucket":  {`"Action":"s3:*","Resource":"arn:aws:s3:::phоtos/Ж"`, "(U+043E) is not allowed here; actions and the names of buckets have only ASCII"},
		"a wide letter in an action":     {`"Resource":"*","NotAction":["s3:ｇetObject"]`, "U+FF47"},
		"any alphabet in a user's name":  {rest + `,"Condition":{"ArnLike":{"aws:PrincipalArn":"arn:aws:iam::*:user/Иван"}}`, ""},
		"any alphabet in a tag":          {rest + `,"Condition":{"StringEquals":{"aws:PrincipalTag/Отдел":"Сбыт"}}`, ""},
		"a wide slash after a bucket":    {`"Action":"s3:*","Resource":"arn:aws:s3:::b／*"`, "U+FF0F"},
		"an invisible mark in an action": {`"Resource":"*","Action":"s3:Get` + "\u200b" + `Object"`, "U+200B"},
		"a dash in a condition key":      {rest + `,"Condition":{"Null":{"s3:x–amz-acl":"true"}}`, "U+2013"},
		"a dash in a condition's ARN":    {rest + `,"Condition":{"ArnLike":{"aws:PrincipalArn":"arn:aws:iam::*:user/a–b"}}`, "U+2013"},
	} {
		text := `{"Version":"2012-10-17","Statement":{"Effect":"Deny",` + row.statement + `}}`
		_, err := Parse([]byte(EscapeTyped(text)), Identity)
		if (err == nil) != (row.rejected == "") || err != nil && !strings.Contains(err.Error(), row.rejected) {
			t.Errorf("%s: %v", name, err)
		}
		if row.rejected != "" && !HasOddNames(Escape(text)) {
			t.Errorf("%s: its escapes need not be kept", name)
		}
	}
	if text := `{“Version”: "Ж"}`; EscapeTyped(text) != text {
		t.Errorf("a text that is not JSON becomes %s", EscapeTyped(text))
	}
}

func TestLintReportsAnotherAlphabetOnlyInABucketsName(t *testing.T) {
	for resource, isReported := range map[string]bool{`ph\u043etos/a`: true, `photos/\u043e`: false} {
		text := `{"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"s3:GetObject","Resource":"arn:aws:s3:::` + resource + `"}}`
		document, err := Parse([]byte(text), Identity)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(Lint(document, nil)); strings.Contains(got, "U+043E") != isReported {
			t.Errorf("%s: %s", resource, got)
		}
	}
}

func FuzzEscapeTypedKeepsTheMeaning(f *testing.F) {
	for _, text := range []string{allowKey("Anna’s"), allowKey(`\订单😀`), "\ufeff" + allowKey("a"), `["–",{"–":1}]`} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		escaped := EscapeTyped(text)
		before, err := Parse([]byte(text), Session)
		if err == nil && !bytes.Equal(Print(before), Print(ParseStored([]byte(escaped), Session))) {
			t.Fatalf("%q becomes %q", text, escaped)
		}
	})
}
