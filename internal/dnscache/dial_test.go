package dnscache

import (
	"net"
	"strings"
	"testing"
)

func TestTheSecondAddressIsOfTheOtherIPVersion(t *testing.T) {
	for addresses, want := range map[string]string{
		"::1 ::2 ::3 127.0.0.1 127.0.0.2": "::1 127.0.0.1 ::2 127.0.0.2 ::3",
		"127.0.0.1 127.0.0.2 ::1 ::2 ::3": "127.0.0.1 ::1 127.0.0.2 ::2 ::3",
		"127.0.0.1 127.0.0.2":             "127.0.0.1 127.0.0.2",
	} {
		var all []net.IPAddr
		for ip := range strings.FieldsSeq(addresses) {
			all = append(all, net.IPAddr{IP: net.ParseIP(ip)})
		}
		var got []string
		for _, address := range interleaveFamilies(all) {
			got = append(got, address.String())
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", addresses, got, want)
		}
	}
}
