package config

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/doorward/doorward/authz/sigv4"
	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/textfile/sheet"
)

// rootKeyFile matches the older format of rootkey.csv, which is not a table.
var rootKeyFile = regexp.MustCompile(`^AWSAccessKeyId=(\S+)\s+AWSSecretKey=(\S+)\s*$`)

// parseDownloadedKey reads a file that the AWS console offers for a new access key: accessKeys.csv, credentials.csv or
// rootkey.csv. Found is false if the text is none of them. Errors never quote the text.
func parseDownloadedKey(text []byte) (key sigv4.Credentials, found bool, err error) {
	if match := rootKeyFile.FindSubmatch(text); match != nil {
		return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(match[1]), Secret: string(match[2])}, true, nil
	}
	header, rows, err := sheet.Read(text, func(r sheet.Row) int {
		if id, secret := keyColumns(r); id < 0 || secret < 0 {
			return 0
		}
		return 2
	})
	if len(header.Cells) == 0 || err != nil {
		return key, len(header.Cells) > 0, err
	}
	if len(rows) != 1 {
		return key, true, fmt.Errorf("it lists %d access keys, and exactly one is needed", len(rows))
	}
	idAt, secretAt := keyColumns(header.Row)
	id, secret := strings.TrimSpace(rows[0].Cell(idAt)), strings.TrimSpace(rows[0].Cell(secretAt))
	if id == "" || secret == "" || strings.ContainsAny(id+secret, " \t\r\n") || strings.ContainsAny(secret[:1], "=#'") {
		return key, true, errors.New("the access key in it is incomplete, or a spreadsheet has changed it: use the file as it was downloaded")
	}
	return sigv4.Credentials{AccessKeyID: iam.AccessKeyID(id), Secret: secret}, true, nil
}

// keyColumns returns the columns of the id and the secret. One that is missing, or appears twice, is -1.
func keyColumns(header sheet.Row) (id, secret int) {
	find := func(title string) int {
		is := func(cell string) bool { return sheet.Name(cell) == title }
		at := slices.IndexFunc(header.Cells, is)
		if slices.ContainsFunc(header.Cells[at+1:], is) {
			return -1
		}
		return at
	}
	return find("accesskeyid"), find("secretaccesskey")
}
