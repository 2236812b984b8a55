package s3

import (
	"cmp"
	"strings"

	"github.com/doorward/doorward/authz/head"
	"github.com/doorward/doorward/iam"
)

// readQuery reads the raw query piece by piece, as AWS does: a + is a space, and a
// semicolon is a character. Servers written in Go drop a parameter with a raw semicolon
// (url.ParseQuery), and old ones end it there: so a request with one has to be allowed
// without the parameter too, and nothing that means something may follow it.
func (r *Result) readQuery(query string) error {
	for query != "" {
		var piece string
		piece, query, _ = cutByte(query, '&')
		if piece == "" {
			continue
		}
		name, value, _ := cutByte(piece, '=')
		var err error
		if p, known := paramIDs[name]; known {
			err = r.readParam(p, name, value)
		} else {
			err = r.readOther(name, value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// readOther reads a parameter whose name, as it stands there, is none of params.
func (r *Result) readOther(name, raw string) error {
	name, ok := r.text.unescape(name)
	if !ok {
		return errEscape("query parameter name")
	}
	if name != "" && lowerByte(name[0]) == 'x' {
		if f, exact := headerField(head.Of(name)); f != 0 {
			return r.readMovedHeader(f, exact, name, raw)
		}
		if len(name) > 6 && equalFold(name[:6], "x-amz-") {
			if isAutoExtract(name) {
				return errAutoExtract(name)
			}
			r.noteExpectedOwner(name, raw) // an account number needs no escapes
			if !isMetadata(name) && headerForm(name) == 0 {
				return nil // of the signature, or a header that is not forwarded
			}
			return r.checkForm(name, raw)
		}
	}
	if p, known := paramIDs[name]; known {
		return r.readParam(p, name, raw)
	}
	switch {
	case PresignedHeader(name) != "": // no condition key and no subresource
		return cmp.Or(checkSemicolons(name, raw), r.checkForm(name, raw))
	case (name == listMetadata || name == lifecycleTime) && r.reads && r.request.QueryFiltered:
		return nil
	}
	return r.checkUnknown(name, raw)
}

func (r *Result) readParam(p param, name, raw string) error {
	if p == webParam && r.dropped() {
		return nil
	}
	if p == webParam && !r.reads {
		return errUnknown(name)
	}
	if p == webParam {
		return checkSemicolons(name, raw)
	}
	if p == ordinaryParam {
		return cmp.Or(checkSemicolons(name, raw), r.checkForm(name, raw))
	}
	if r.params>>p&1 != 0 {
		return iam.Errorf(InvalidArgument, "query parameter %s is given more than once", name)
	}
	r.params |= 1 << p
	kind := params[p].kind
	if r.request.QueryFiltered && DropsValue(r.request.Method, name, raw) {
		raw = ""
	}
	switch {
	case kind == subresource && raw != "":
		return iam.Errorf(InvalidArgument, "query parameter %s takes no value", name)
	case raw == "" && (kind == upload || kind == modifier):
		return iam.Errorf(InvalidArgument, "query parameter %s has no value", name)
	case kind == subresource || kind == upload:
		if r.sub != plain {
			return iam.Errorf(InvalidRequest, "the request names two subresources, %s and %s", params[r.sub].name, name)
		}
		r.sub = p
	}
	if kind == condition && strings.IndexByte(raw, ';') >= 0 {
		if err := checkSemicolons(name, raw); err != nil {
			return err
		}
		r.have |= 1 << fieldDoubtful
		r.doubtful |= 1 << conditionKeys[p]
		raw = strings.ReplaceAll(raw, ";", "%3B")
	}
	value, err := r.queryValue(name, raw)
	if err != nil {
		return err
	}
	return cmp.Or(r.takeParam(p, value), params[p].form.check(name, value))
}

// checkForm is [CheckParameter] for a value that is still encoded.
func (r *Result) checkForm(name, raw string) error {
	value, ok := r.text.unescape(strings.ReplaceAll(raw, "+", "%20"))
	if !ok {
		return errEscape("query parameter " + name)
	}
	return CheckParameter(name, value)
}

// conditionKeys are the keys of the parameters that are conditions.
var conditionKeys = [numParams]Key{pDelimiter: KeyDelimiter, pMaxKeys: KeyMaxKeys, pPrefix: KeyPrefix}

// takeParam keeps the values that are read.
func (r *Result) takeParam(p param, value string) error {
	switch p {
	case pVersionID:
		r.VersionID = value
	case pListType:
		if value != "2" {
			return iam.Errorf(InvalidArgument, "list-type is %q; the only valid value is 2", value)
		}
	case pMaxKeys:
		if !only(value, digitByte) { // as at AWS; a policy could not compare it
			return iam.Errorf(InvalidArgument, "Argument maxKeys must be an integer between 0 and 2147483647")
		}
		if value != "" { // else it is as if it was not sent
			r.set(field(KeyMaxKeys), value)
		}
	case pDelimiter, pPrefix:
		r.set(field(conditionKeys[p]), value)
	}
	return nil
}

// queryValue decodes a value that matters. No such value has a semicolon, so that a raw one,
// which ends the value for some servers, is not taken.
func (r *Result) queryValue(name, raw string) (string, error) {
	if !only(raw, valueByte) {
		if strings.IndexByte(raw, ';') >= 0 {
			return "", errSemicolon(name)
		}
		raw = strings.ReplaceAll(raw, "+", "%20")
	}
	value, ok := r.text.unescape(raw)
	if !ok {
		return "", errEscape("query parameter " + name)
	}
	return value, nil
}

// readMovedHeader takes an x-amz- parameter: presigning clients move headers into
// the query, where they count as headers.
func (r *Result) readMovedHeader(f field, exact bool, name, raw string) error {
	if !exact {
		return iam.Errorf(InvalidArgument, "query parameter %s is spelled with an underscore", name)
	}
	value, err := r.queryValue(name, raw)
	if err != nil {
		return err
	}
	if err := CheckHeader(name, value); err != nil {
		return err
	}
	if !r.has(f) && value != "" && r.mayMiss(f) {
		r.have |= 1 << fieldDoubtful
		r.doubtful |= movedKeys(f)
	}
	return r.take(f, name, head.Trim(value))
}

// mayMiss reports whether the S3 server may not see a header field that stands in the query alone. It needs none for
// the sum of the body, which is a part of the signature.
func (r *Result) mayMiss(f field) bool {
	return r.request.Unchanged && f != field(KeyContentSHA256) && !(f == field(KeyCopySource) && r.request.SourceRewritten)
}

// movedKeys returns the condition keys that have a value by a header field alone.
func movedKeys(f field) KeySet {
	switch f {
	case fieldTagging:
		return keys(KeyRequestObjectTag, KeyRequestObjectTagKeys)
	case field(KeyLockRetainUntil):
		return keys(KeyLockRetainUntil, KeyLockRemainingDays)
	}
	return KeySet(1<<f) & (1<<numKeys - 1)
}

func errSemicolon(name string) error {
	return iam.Errorf(InvalidURI, "query parameter %s has an unencoded ;", name)
}

// checkSemicolons refuses a parameter that old servers, for which a raw semicolon separates
// parameters, would take for others that mean something.
func checkSemicolons(name, raw string) error {
	for _, rest, more := strings.Cut(raw, ";"); more; {
		var piece string
		piece, rest, more = strings.Cut(rest, ";")
		inner, _, _ := strings.Cut(piece, "=")
		if p, known := paramIDs[inner]; known && p < ordinaryParam {
			return errSemicolon(name)
		}
	}
	return nil
}

// checkUnknown lets a parameter of GET and HEAD pass that S3 does not know, such as the time
// that web pages append to have a file loaded again. A word of letters and hyphens could be a
// subresource, so that it is refused, and so is a name that is one but for its case.
func (r *Result) checkUnknown(name, raw string) error {
	if spelled, ok := paramSpelled[strings.ToLower(name)]; ok {
		return iam.Errorf(InvalidArgument, "query parameter %s must be spelled %s", name, spelled)
	}
	if r.dropped() {
		return nil
	}
	if !r.reads || only(name, wordByte) || strings.ContainsAny(name, "=&") {
		return errUnknown(name)
	}
	if err := checkSemicolons(name, name); err != nil {
		return err
	}
	return checkSemicolons(name, raw)
}

// dropped reports whether parameters that S3 does not have count as not there.
func (r *Result) dropped() bool { return r.reads && r.request.QueryFiltered && r.Key != "" }

func errUnknown(name string) error {
	return iam.Errorf(NotImplemented, "query parameter %s is not known", name)
}
