package status

import (
	"github.com/doorward/doorward/api/call"
	"github.com/doorward/doorward/api/idp"
	"github.com/doorward/doorward/iam/state"
	"github.com/doorward/doorward/internal/health"
)

// findFailingProviders reports the identity providers whose last fetch or sign-in at this node failed. It connects to no provider.
func findFailingProviders(n *call.Node, v *state.View) (found []health.Finding) {
	for p := range v.AllProviders() {
		last := n.Identity.State(idp.IssuerOf(p))
		problem := last.Error
		if problem == "" && p.SignIn != nil {
			problem = last.SignInErrors[p.SignIn.Client]
		}
		if problem != "" && !p.Pending {
			found = append(found, health.ProviderFailing.New("the last attempt failed (account %s): %.500s", p.Account, problem).Named(p.URL))
		}
	}
	return found
}
