package authz

import "testing"

func TestASessionPolicyIsCompiledOnce(t *testing.T) {
	set := PolicySet{{Document: `{"Statement":{"Effect":"Allow","Action":"s3:GetObject","Resource":"*"}}`}}
	compiled := NewCompiler().Compile(Policies{Identity: set, Session: &set})
	if compiled.identity.documents[0] != compiled.session.documents[0] {
		t.Error("the document was compiled for each kind")
	}
}
