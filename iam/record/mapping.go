package record

import "github.com/doorward/doorward/iam"

func (c *Codec) mapping(m *iam.SSOMapping) {
	c.Record(4, func() {
		Common(c, &m.Role)
		Common(c, &m.Provider)
		Common(c, &m.Claim)
		Text(c, &m.Value)
	})
}
