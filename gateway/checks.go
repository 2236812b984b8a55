package gateway

// checks are the steps between a request and the S3 server, in order. Ordinary requests, browser forms and links pass
// all of them. A step returns the client's error, or denies single objects of a DeleteObjects request.
var checks = []func(*exchange) error{
	// Is the caller allowed to do this?
	(*exchange).authorize,
	(*exchange).reauthorize,
	(*exchange).checkPOSIX,

	// Would the server act on the objects that were authorized, and on no others?
	(*exchange).detectServer,
	(*exchange).checkValues,
	(*exchange).checkNames,

	// Would the server do exactly what the request asks?
	(*exchange).checkBackendSupport,
	(*exchange).checkOwnerRecorded,
	(*exchange).checkACL,
	func(x *exchange) error { return x.guard.CheckBucket(&x.backend.existingBuckets, x.began) },

	// Can the request be counted toward quotas? These come last, because they reserve usage.
	(*exchange).checkQuotaCountable,
	(*exchange).checkCopyQuota,
}

// runChecks returns the error of the first check that fails. A change that fails a check is logged too, so it also needs room in the log.
func (x *exchange) runChecks() (err error) {
	for _, check := range checks {
		if err = check(x); err != nil {
			break
		}
	}
	if throttled := x.checkLogBudget(); throttled != nil {
		return throttled
	}
	return err
}
