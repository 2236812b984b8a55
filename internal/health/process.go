package health

// The conditions of a process that differs from its files on disk. Package drift detects them.
var (
	BinaryReplaced = declare(Condition{
		Code: "binary_replaced", Component: Process, Severity: Warning,
		Title:   "A process runs a replaced binary",
		Summary: "The upgrade has not taken effect, so the process lacks its fixes.",
		Remedy:  "Restart the process, one host after the other. If a reload is waiting for long transfers, you can also let it finish.",
	})
	SettingsRejected = declare(Condition{
		Code: "settings_rejected", Component: Process, Severity: Warning,
		Title:   "A process has rejected its settings",
		Summary: "It runs with its previous settings, and would probably not start again.",
		Remedy:  "Correct the error that the log of the process reports. If a reload has failed, repeat the reload.",
	})
)

// LogBlocked is the condition of a process that cannot write one of its logs. Package logwriter detects it.
var LogBlocked = declare(Condition{
	Code: "log_blocked", Component: Process, Severity: Warning,
	Title:   "The log of a process is blocked",
	Summary: "The process continues, and drops log lines when its buffer is full or a write fails.",
	Remedy:  "Check the disk of the log file, or the program that reads the log, such as journald.",
})
