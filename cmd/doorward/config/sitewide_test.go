package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/internal/health/sitewide"
)

// hostSettings are not compared between hosts.
var hostSettings = strings.Fields(`
	listen http metrics tls.certificate tls.key site region regions any_region trusted_proxies log_level log_format
	nodes name state certificate key authority plain snapshot_key.file snapshot_key.credential snapshot_key.none backend_name
	bucket_policy_cache_mib

	data init join root_access_key_file log_store plain_http audit.forward.authorities
	encryption_key.file encryption_key.env encryption_key.credential encryption_key.passphrase encryption_key.command
	previous_encryption_key.file previous_encryption_key.env previous_encryption_key.credential
	previous_encryption_key.passphrase previous_encryption_key.command
	peer.listen peer.advertise peer.certificate peer.key peer.authority peer.known peer.gossip peer.remove_dead_hours
	peer.vote peer.leader_site peer.plain limits.requests limits.wrong_signatures limits.lock_seconds
	oidc.proxy oidc.no_proxy oidc.authorities
	ldap.url ldap.start_tls ldap.authorities ldap.lookup_dn ldap.lookup_password_file ldap.lookup_password_env ldap.user_base
	ldap.user_filter ldap.name_attribute ldap.group_base ldap.group_filter ldap.policies ldap.posix_uids ldap.posix_gids
	ldap.posix_uid_attribute ldap.posix_gid_attribute ldap.accounts

	backend backend_key_file backend_access_key backend_authorities backend_type backend_probe_file exact_keys trailing_checksums conditional_writes
	payload_verification backend_supports aes256_requests measure_all_buckets measure_quotas_only more_backends new_buckets
	proxy_protocol store store_authorities console sidecar_socket account_metrics ready_needs_backend access_log.flush_seconds request_log

	hide_buckets socket users check_users verify_users chunk_users key_users group proxy
	minio_token_file minio_behind_proxy decision_log decision_log_allows`)

func listNames[C any](settings []Setting[C]) (names []string) {
	for _, s := range settings {
		names = append(names, s.Name)
	}
	return names
}

func TestEverySettingBelongsToTheSiteOrToAHost(t *testing.T) {
	for _, name := range slices.Concat(listNames(Settings), listNames(GatewaySettings), listNames(SidecarSettings)) {
		if _, isSiteWide := sitewide.Settings[name]; isSiteWide == slices.Contains(hostSettings, name) {
			t.Errorf("%s must be either in sitewide.Settings or in hostSettings", name)
		}
	}
}

// reportWith returns the report of a node or gateway that has one setting.
func reportWith(t *testing.T, name, value string) string {
	t.Helper()
	flags := map[string]string{name: value, "nodes": "store:8471"}
	noVariables := func(string) string { return "" }
	if slices.Contains(listNames(Settings), name) {
		node, err := Load("", noVariables, flags)
		if err != nil {
			t.Fatal(err)
		}
		return node.ReportSiteWide()
	}
	gateway, err := LoadGateway("", noVariables, flags)
	if err != nil {
		t.Fatal(err)
	}
	return gateway.ReportSiteWide()
}

func TestEverySiteWideSettingIsReported(t *testing.T) {
	for name := range sitewide.Settings {
		if value, _ := (sitewide.Report{Values: reportWith(t, name, "1")}).Get(name); value == "" {
			t.Errorf("%s is not reported", name)
		}
	}
}

func TestReportsDependOnMeaningButNotOnSecrets(t *testing.T) {
	long := strings.Repeat("a", 2*iam.MaxStatusText)
	for _, row := range []struct {
		name, a, b string
		isEqual    bool
	}{
		{"audit.forward.url", "https://user:one@logs", "https://user:two@logs", true},
		{"audit.forward.url", "https://" + long + "/one", "https://" + long + "/two", true},
		{"audit.forward.url", "https://one/audit", "https://two/audit", false},
		{"audit.forward.token_file", "one", "two", true},
		{"webhook_file", "one", "", false},
		{"s3_url", "https://s3", "https://s3/", true},
		{"access_log.reads", "one,two", "two,one,one", true},
		{"access_log.reads", "*", "one,*", true},
		{"access_log.reads", long + ",one", long + ",two", false},
	} {
		a, b := reportWith(t, row.name, row.a), reportWith(t, row.name, row.b)
		if (a == b) != row.isEqual || len(a) > iam.MaxStatusText/2 {
			t.Errorf("%s is reported as\n%s and\n%s", row.name, a, b)
		}
	}
}

func TestOnlyAnUnsetRetentionIsInherited(t *testing.T) {
	for text, want := range map[string]string{
		"":                         "30 true",
		"access_log.keep_days:":    "30 true",
		"access_log.keep_days: 30": "30 false",
		"access_log.keep_days: 0":  "0 false",
	} {
		g, err := GatewayFormat.Parse([]byte(text))
		c := g.AccessLogConfig()
		if got := fmt.Sprint(c.KeepDays, c.InheritsRetention); err != nil || got != want {
			t.Errorf("%q: got %s, %v, want %s", text, got, err, want)
		}
	}
}
