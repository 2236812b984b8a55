package accounts

import (
	"strings"

	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/form"
	"github.com/doorward/doorward/iam"
)

var AccountAlias = form.Param{Name: "AccountAlias", Presence: form.NotNull, Min: 3, Max: 63, Chars: isValidAlias, Wrong: form.WrongAlias}

// isValidAlias reports whether s consists of lower-case letters, digits and single inner
// hyphens, and is not twelve digits, which would be an account ID.
func isValidAlias(s string) bool {
	if iam.AccountID(s).Valid() || strings.Contains(s, "--") || strings.HasPrefix(s, "-") || strings.HasSuffix(s, "-") {
		return false
	}
	return form.Only("-")(s) && s == strings.ToLower(s) && !strings.Contains(s, "_")
}

func CreateAccountAlias(c *call.Call) (any, error) {
	return nil, c.Propose(iam.SetAccountAlias{Account: c.Caller.Account, Alias: c.Form["AccountAlias"]})
}

func DeleteAccountAlias(c *call.Call) (any, error) {
	alias := c.Form["AccountAlias"]
	if c.OwnAccount().Alias != alias {
		return nil, iam.Errorf(iam.NoSuchEntity, "The account alias %s cannot be found.", alias)
	}
	return nil, c.Propose(iam.SetAccountAlias{Account: c.Caller.Account})
}

func ListAccountAliases(c *call.Call) (any, error) {
	var aliases []string
	if alias := c.OwnAccount().Alias; alias != "" {
		aliases = []string{alias}
	}
	shown, end, err := call.PagedSlice(c, aliases, func(a string) string { return a }, call.Every)
	return struct {
		AccountAliases form.ListOf[string]
		form.Page
	}{form.ListOf[string]{Member: shown}, end}, err
}
