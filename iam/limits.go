package iam

import (
	"strconv"
	"strings"
)

// KindBucket is a bucket in a [Ref], which has no account: names of buckets are global.
const KindBucket Kind = 9

// Limits bound what an account, a user or a bucket may use of the S3 servers. Zero fields limit
// nothing.
type Limits struct {
	Requests uint64 // in a second
	Upload   uint64 // bytes in a second
	Download uint64 // bytes in a second

	Storage uint64 // bytes of an account or bucket
	Objects uint64 // of an account or bucket
	Buckets uint64 // of an account
}

// String lists the limits that are set.
func (l Limits) String() string {
	var all []string
	for _, f := range l.fields() {
		if *f.value > 0 {
			all = append(all, f.name+" "+strconv.FormatUint(*f.value, 10))
		}
	}
	return strings.Join(all, ", ")
}

type limitField struct {
	name  string // part of the stored formats
	value *uint64
}

func (l *Limits) fields() []limitField {
	return []limitField{{"requests-per-second", &l.Requests}, {"upload-per-second", &l.Upload}, {"download-per-second", &l.Download},
		{"storage", &l.Storage}, {"objects", &l.Objects}, {"buckets", &l.Buckets}}
}

// Quota reports whether the limits are also about what is stored.
func (l Limits) Quota() bool { return l.Storage > 0 || l.Objects > 0 || l.Buckets > 0 }

// Limited is the record with the limits of an account, a user or a bucket.
type Limited struct {
	Name   string // see [LimitsOfAccount], [User.LimitsName] and [LimitsOfBucket]; compared ignoring case
	Limits Limits

	// Written has the limits in the order in which an earlier build left them when it took a change back; nil: the usual order.
	// Sums depend on it. It is for package released alone, and counts only while it says the same as Limits.
	Written []Tag
}

const limitsPrefix = "limits-"

// LimitsOfAccount is the name of the record with the limits of an account.
func LimitsOfAccount(id AccountID) string { return limitsPrefix + "account-" + string(id) }

// LimitsOfUser is that of a user, who keeps the limits under another name.
func LimitsOfUser(id UniqueID) string { return limitsPrefix + "user-" + string(id) }

// LimitsName is that of any user. The ID of somebody of an identity provider has the name of the last
// session, which people choose themselves, so that the limits stay with the name of the user.
func (u *User) LimitsName() string {
	if strings.Contains(string(u.ID), ":") {
		return LimitsOfUser(UniqueID(string(u.Account) + ":" + u.Name))
	}
	return LimitsOfUser(u.ID)
}

// LimitsTag is a tag of a session of a role: the name of the record with the limits of the user who began it, whose key may
// be deleted while it lasts. Clients can neither pass nor remove tags that begin with "aws:".
const LimitsTag = "aws:Limits"

// LimitsOfBucket is that of a bucket. Names of records ignore case, and those of old buckets do not.
func LimitsOfBucket(name string) string {
	var b strings.Builder
	b.WriteString(limitsPrefix + "bucket-")
	for _, c := range []byte(name) {
		if 'A' <= c && c <= 'Z' {
			b.WriteByte('+')
		}
		b.WriteByte(c)
	}
	return b.String()
}

// Tried is what somebody with [Limits] tried to use for some seconds, whether or not it was let through.
type Tried struct {
	Of                         string // as the record of the limits is called, or those who share it
	Requests, Upload, Download uint64
}
