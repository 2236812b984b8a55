package sigv4

import (
	"strings"
	"unicode/utf8"
)

// AppendS3 appends the S3 error document of e: Code, Message, the further
// fields, Resource, RequestId and HostId. An answer to HEAD has no body.
func (e *Error) AppendS3(dst []byte, resource, requestID, hostID string) []byte {
	dst = append(dst, xmlDeclaration+"<Error>"...)
	dst = AppendElement(dst, "Code", string(e.Code))
	dst = AppendElement(dst, "Message", e.Message)
	for _, f := range e.Fields {
		dst = AppendElement(dst, f.Name, f.Value)
	}
	dst = AppendElement(dst, "Resource", resource)
	dst = AppendElement(dst, "RequestId", requestID)
	dst = AppendElement(dst, "HostId", hostID)
	return append(dst, "</Error>"...)
}

// MessageXML returns the message as the text of an XML element, in one line of bounded
// length, for those who build the document themselves.
func (e *Error) MessageXML() string {
	const most = 1024
	text := e.Message
	if len(text) > most {
		text = strings.ToValidUTF8(text[:most], "") + "…"
	}
	return strings.Map(func(c rune) rune {
		if c < ' ' || c == 0x7f {
			return ' '
		}
		return c
	}, string(appendEscaped(nil, text)))
}

// AppendQuery appends the error document of the Query services. The namespace is
// that of the API version, e.g. https://iam.amazonaws.com/doc/2010-05-08/.
func (e *Error) AppendQuery(dst []byte, namespace, requestID string) []byte {
	dst = append(dst, `<ErrorResponse xmlns="`...)
	dst = appendEscaped(dst, namespace)
	dst = append(dst, `"><Error>`...)
	blame := "Sender"
	if e.Status >= 500 {
		blame = "Receiver"
	}
	dst = AppendElement(dst, "Type", blame)
	dst = AppendElement(dst, "Code", string(e.Code))
	dst = AppendElement(dst, "Message", e.Message)
	dst = append(dst, "</Error>"...)
	dst = AppendElement(dst, "RequestId", requestID)
	return append(dst, "</ErrorResponse>"...)
}

const xmlDeclaration = `<?xml version="1.0" encoding="UTF-8"?>` + "\n"

// AppendElement appends an XML element with text. A character that XML cannot represent becomes U+FFFD.
func AppendElement(dst []byte, name, value string) []byte {
	dst = append(dst, '<')
	dst = append(dst, name...)
	dst = append(dst, '>')
	dst = appendEscaped(dst, value)
	dst = append(dst, "</"...)
	dst = append(dst, name...)
	return append(dst, '>')
}

// appendEscaped writes text as XML character data. What XML 1.0 cannot carry
// (control characters, broken UTF-8) becomes U+FFFD: the text came from outside.
func appendEscaped(dst []byte, text string) []byte {
	for _, r := range text {
		switch {
		case r == '&':
			dst = append(dst, "&amp;"...)
		case r == '<':
			dst = append(dst, "&lt;"...)
		case r == '>':
			dst = append(dst, "&gt;"...)
		case r == '"':
			dst = append(dst, "&quot;"...)
		case r == '\r':
			dst = append(dst, "&#xD;"...)
		case r < ' ' && r != '\n' && r != '\t', r == 0xFFFE, r == 0xFFFF:
			dst = utf8.AppendRune(dst, utf8.RuneError)
		default:
			dst = utf8.AppendRune(dst, r)
		}
	}
	return dst
}
