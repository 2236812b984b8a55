package call

import "github.com/doorward/doorward/iam"

// ProposeAs is Propose with another action in the audit log and the history. A call that changes something and is then denied would
// otherwise also appear as a success.
func (c *Call) ProposeAs(action string, cmd iam.Command) error {
	defer func(own string) { c.action = own }(c.action)
	c.action = action
	return c.Propose(cmd)
}
