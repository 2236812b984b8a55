package health

// The conditions of hosts whose site-wide settings differ. Package sitewide detects them.
var (
	SettingsDiffer = declare(Condition{
		Code: "settings_differ", Component: Settings, Severity: Note,
		Title:   "A site-wide setting differs between hosts",
		Summary: "No records are lost, but these hosts may behave differently.",
		Remedy:  "Unless that is intended, set the same value on each host.",
	})
	LogSettingsDiffer = declare(Condition{
		Code: "log_settings_differ", Component: Settings, Severity: Warning,
		Title:   "A log setting differs between hosts",
		Summary: "Some hosts do not write, retain or forward records that others do.",
		Remedy:  "Set the same value on each host, and restart the node or reload the gateway.",
	})
)
