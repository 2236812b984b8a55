package policy

import (
	"slices"
	"strconv"
	"strings"
)

func (l *linter) condition(c *Condition) {
	path := "Condition." + c.Operator.String()
	key, inTable := KeyOf(c.Key.Value)
	_, _, isTag := TagOf(c.Key.Value)
	warnOfKey := func(check, right, wrong string) {
		l.warn(check, path, c.Key.Pos, right, wrong+"%s", c.Key.Value, l.withoutKey(c))
		l.markDead(l.isDeadKey(c))
	}
	switch {
	case hasPlaceholder(c.Key.Value):
		warnOfKey("unknown-key", "replace the placeholder with its value, such as the name of a tag", "no request carries the key %q, which contains a placeholder")
	case IsNestedClaim(c.Key.Value):
		warnOfKey("unknown-key", mapNestedClaim, ignoresNestedClaim)
	case l.actions.needsBucketTags(c):
		warnOfKey("unknown-key", "list the buckets by name in Resource", "bucket tags are not evaluated here: for S3, no request carries the key %q")
	case inTable && OnlyInAWS(c.Key.Value):
		warnOfKey("unknown-key", "use a key that requests carry here, such as aws:SourceIp or aws:PrincipalAccount", "requests carry the key %q only in AWS")
	case isIdentityKey(c.Key.Value) && l.carried(c.Key.Value) && l.actions.isOnlyS3:
		warnOfKey("key-of-action", "use a key of S3 requests or of the caller, such as aws:PrincipalTag/NAME", "only IAM and STS calls carry the key %q")
	case inTable:
		l.keyType(c, path, key.Info())
		l.severalValues(c, path, key.Info())
	case !l.carried(c.Key.Value):
		warnOfKey("unknown-key", "use a key from the service authorization reference", "no request carries the key %q")
	}
	if (inTable || isTag) && !OnlyInAWS(c.Key.Value) {
		l.keyOfAction(c, path)
	}
	l.literalWildcards(c, path)
	l.findImpossibleValues(c, path)
	isDate := inTable && key.Info().Type == DateFamily
	if family := c.Operator.Comparison.Family(); family == DateFamily && (isDate || !inTable) || family == NumericFamily && isDate {
		l.secondsForDates(c, path)
	}
	if inTable && key == MultiFactorAuthPresent {
		l.warn("mfa", path, c.Pos, "remove the condition, or trust an identity provider for MFA with `doorward oidc mfa`", "no caller has multi-factor authentication unless an identity provider is trusted for it%s", l.withoutMFA(c))
	}
}

const (
	ignoresNestedClaim = "nested claims are ignored: no request carries the key %q"
	mapNestedClaim     = "map the roles to a top-level claim at the provider"
)

// IsNestedClaim reports whether a condition key names a part of the objects in which Keycloak sends roles.
func IsNestedClaim(key string) bool {
	key = strings.ToLower(key)
	return strings.Contains(key, ":realm_access.") || strings.Contains(key, ":resource_access.")
}

// hasPlaceholder reports whether a condition key was copied from a template or from AWS's lists of keys. Variables are not substituted
// in keys, and S3 and IAM do not allow these characters in the names of tags.
func hasPlaceholder(key string) bool {
	return strings.ContainsAny(key, "<>{}") || strings.HasSuffix(key, "/tag-key")
}

// withoutMFA says what becomes of a condition on aws:MultiFactorAuthPresent, which is false for sessions without MFA and
// missing for long-term keys.
func (l *linter) withoutMFA(c *Condition) string {
	switch sessions, keys := c.holdsForFalse(), c.HoldsWithoutKey(); {
	case sessions && keys:
		return ", so the condition always holds"
	case sessions:
		return ", so the " + l.st.Effect.String() + " applies only to sessions, and not to access keys of users"
	case keys:
		return ", so the " + l.st.Effect.String() + " applies only to access keys of users, and not to sessions"
	}
	return ", " + l.never()
}

// holdsForFalse reports whether the condition holds for a request that has "false" for its key.
func (c *Condition) holdsForFalse() bool {
	if c.Operator.Comparison == Null {
		return isFalse(c.Values)
	}
	return isFalse(c.Values) != c.Operator.Comparison.Negated()
}

// AlwaysHere reports whether a condition holds for every request here because it asks for what requests have only in AWS.
func (c *Condition) AlwaysHere() bool {
	key, known := KeyOf(c.Key.Value)
	return c.HoldsWithoutKey() && (OnlyInAWS(c.Key.Value) || known && key == MultiFactorAuthPresent && c.holdsForFalse())
}

func isFalse(values []Text) bool {
	return slices.ContainsFunc(values, func(t Text) bool { return strings.EqualFold(t.Value, "false") })
}

// withoutKey says what becomes of a condition whose key is never there.
func (l *linter) withoutKey(c *Condition) string {
	if c.HoldsWithoutKey() {
		return ", so the condition always holds"
	}
	return ", " + l.never()
}

// HoldsWithoutKey reports whether the condition holds for a request that does not have its key.
func (c *Condition) HoldsWithoutKey() bool {
	op := c.Operator
	return op.IfExists || op.Quantifier == ForAllValues || op.Quantifier == Single && op.Comparison.Negated() ||
		op.Comparison == Null && !isFalse(c.Values)
}

// keyOfAction finds a key that requests for an action of the statement never
// carry. IfExists, ForAllValues and Null are taken for intent.
func (l *linter) keyOfAction(c *Condition, path string) {
	op := c.Operator
	if l.st.Actions.Not || l.carries == nil || op.IfExists || op.Quantifier == ForAllValues || op.Comparison == Null {
		return
	}
	entry := l.findLacking(c.Key.Value)
	if entry == "" {
		return
	}
	effect := "so the " + l.st.Effect.String() + " never applies to them"
	if op.Comparison.Negated() && op.Quantifier == Single {
		effect = "so the condition always holds for them"
	}
	l.warn("key-of-action", path, c.Key.Pos, l.carriers(c.Key.Value), "requests for %.80s never carry %s, %s", entry, c.Key.Value, effect)
	l.markDead(l.isDeadKey(c))
}

// findLacking returns the first entry of Action whose requests never carry a key of the table or a tag, or "". All tags of a
// family have the same result, so the number of searches does not grow with the statement.
func (l *linter) findLacking(key string) string {
	class := strings.ToLower(key)
	if family, _, isTag := TagOf(key); isTag {
		class = family.Prefix()
	}
	if entry, isCached := l.lacking[class]; isCached {
		return entry
	}
	if l.lacking == nil {
		l.lacking = map[string]string{}
	}
	results := map[string]bool{}
	isCarried := func(name string) bool {
		if _, isCached := results[name]; !isCached {
			results[name] = !strings.HasPrefix(name, "s3:") || l.carries(name, key)
		}
		return results[name]
	}
	l.lacking[class] = ""
	for _, t := range l.actions.entries {
		if len(t.names) > 0 && !slices.ContainsFunc(t.names, isCarried) {
			l.lacking[class] = t.Value
			break
		}
	}
	return l.lacking[class]
}

// carriers says which actions carry a key.
func (l *linter) carriers(key string) string {
	var names []string
	for _, a := range S3Actions {
		if (a.Level == OnBucket || a.Level == OnObject) && l.carries(a.Name, key) {
			names = append(names, a.Name)
		}
	}
	switch {
	case len(names) == 0:
		return "remove the condition"
	case len(names) > 4:
		names = append(names[:4:4], "others")
	}
	last := len(names) - 1
	if last == 0 {
		return "use a separate statement for " + names[0] + ", which carries the key"
	}
	return "use a separate statement for " + strings.Join(names[:last], ", ") + " and " + names[last] + ", which carry the key"
}

// keyType finds operators that cannot compare the values of a key.
func (l *linter) keyType(c *Condition, path string, info KeyInfo) {
	family, suits := c.Operator.Comparison.Family(), ""
	if family == NullFamily || family == BinaryFamily {
		return
	}
	switch info.Type {
	case StringFamily:
		if family != StringFamily && !(family == BoolFamily || family == ARNFamily) {
			suits = "use StringEquals or StringLike"
		}
	case NumericFamily:
		if family != NumericFamily && family != StringFamily {
			suits = "use NumericEquals, NumericLessThan or a similar operator"
		}
	case DateFamily:
		if family != DateFamily && family != NumericFamily {
			suits = "use DateLessThan, DateGreaterThan or a similar operator"
		}
	case BoolFamily:
		if family != BoolFamily && family != StringFamily {
			suits = "use Bool"
		}
	case IPFamily:
		if family != IPFamily {
			suits = "use IpAddress or NotIpAddress"
		}
	case ARNFamily:
		if family != ARNFamily && family != StringFamily {
			suits = "use ArnLike"
		}
	}
	if suits != "" {
		l.warn("key-type", path, c.Pos, suits, "%s cannot compare the values of %s", c.Operator, info.Name)
		l.markDead(c.comparesNetworkAsText())
	}
}

// severalValues finds keys with several values under an operator for one, and an
// Allow that a missing key lets pass.
func (l *linter) severalValues(c *Condition, path string, info KeyInfo) {
	op := c.Operator
	switch {
	case op.Comparison == Null:
	case info.Multi && op.Quantifier == Single:
		effect := l.never()
		if l.st.Effect == Deny {
			effect = "and the behavior in AWS is undefined"
		}
		l.warn("set-operator", path, c.Pos, "ForAnyValue:"+op.String()+" or ForAllValues:"+op.String(), "%s can have several values, %s", info.Name, effect)
	case op.Quantifier == ForAllValues && l.st.Effect == Allow && !l.guarded(c.Key.Value):
		l.warn("for-all-values", path, c.Pos, `add "Null": {`+strconv.Quote(c.Key.Value)+`: "false"}`, "ForAllValues holds for a request without %s too", info.Name)
	}
}

// guarded reports whether the statement asks for the key to be there.
func (l *linter) guarded(key string) bool {
	return slices.ContainsFunc(l.st.Conditions, func(c Condition) bool {
		return c.Operator.Comparison == Null && strings.EqualFold(c.Key.Value, key) && isFalse(c.Values)
	})
}

// literalWildcards finds a "*" under operators that take it literally.
func (l *linter) literalWildcards(c *Condition, path string) {
	right := ""
	switch c.Operator.Comparison {
	case StringEquals, StringEqualsIgnoreCase:
		right = "StringLike"
	case StringNotEquals, StringNotEqualsIgnoreCase:
		right = "StringNotLike"
	default:
		return
	}
	for _, t := range c.Values {
		if slices.ContainsFunc(ParsePattern(t.Value, true, true), func(p Part) bool { return p.Kind == Any }) {
			l.warn("wildcard", path, t.Pos, right, "%s takes the * in %q literally", c.Operator, t.Value)
			l.markDead(c.needsValues())
		}
	}
}

// secondsForDates finds plain numbers that are seconds since 1970 and no time that a policy would name: a year, a date
// without hyphens, or milliseconds.
func (l *linter) secondsForDates(c *Condition, path string) {
	for _, t := range c.Values {
		at, ok := ParseDate(t.Value)
		if !ok || !isDigits(t.Value) {
			continue
		}
		if year := at.Second().UTC().Year(); year < 2000 || year > 9999 {
			l.warn("seconds", path, t.Pos, "use a time such as 2030-01-01T00:00:00Z", "%q is read as seconds since 1970, which is in the year %d", t.Value, year)
		}
	}
}

// contradictions finds conditions that cannot hold together, and principals that
// leave out everyone.
func (l *linter) contradictions() {
	needing := map[string]Operator{} // of each key that must be present
	for _, c := range slices.Backward(l.st.Conditions) {
		op := c.Operator
		if op.Comparison == Null && !slices.ContainsFunc(c.Values, isTrue) || op.Quantifier == ForAnyValue ||
			op.Comparison != Null && op.Quantifier == Single && !op.IfExists && !op.Comparison.Negated() {
			needing[strings.ToLower(c.Key.Value)] = op
		}
	}
	for _, c := range l.st.Conditions {
		if c.Operator.Comparison != Null || isFalse(c.Values) {
			continue
		}
		if op, isNeeded := needing[strings.ToLower(c.Key.Value)]; isNeeded {
			l.warn("never-applies", "Condition", c.Pos, "remove one of the two conditions", "Null requires %s to be missing and %s requires it to be present, %s", c.Key.Value, op, l.never())
			l.markDead(true)
		}
	}
	if ps := l.st.Principals; ps.Not && slices.ContainsFunc(ps.List, func(p Principal) bool { return p.Type == Everyone }) {
		l.warn("never-applies", "NotPrincipal", ps.Pos, "use Principal", "NotPrincipal excludes everyone, %s", l.never())
		l.markDead(true)
	}
}

func isTrue(t Text) bool { return strings.EqualFold(t.Value, "true") }
