package wire

import (
	"bytes"
	"encoding/hex"
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/doorward/doorward/iam"
	"github.com/doorward/doorward/iam/record"
	"github.com/doorward/doorward/iam/state"
)

var update = flag.Bool("update", false, "write the golden files again, except those of released levels")

// filled returns a T in which every field has a value of its own.
func filled[T any]() T {
	var v T
	n := 0
	fill(reflect.ValueOf(&v).Elem(), &n)
	return v
}

// sealedForTest is easy to find where it does not belong.
var sealedForTest = []byte("SEALED SECRET OF THE TEST")

// late are the fields that levels up to iam.BaseLevel added. They take no number
// from the others, which so keep the values that the golden files have.
var late = map[string]uint16{"Origin": 5, "UnknownRoleDenied": 5, "ManageServiceAccounts": 5, "InstanceProfile": 5, "Change.Account": 7, "CreateRequest": 6, "LastAPI": 6, "API": 6, "Label": 6,
	"TotalKeys": 8, "TotalServiceAccounts": 8, "DN": 8, "Left": 8, "SignIn": 8, "SetSignIn": 8, "Person": 9, "SignedIn": 9, "MaxSignInAge": 9, "Named": 10, "Store.Began": 10, "NoPublicAccess": 10, "Provider.Pending": 10, "UpdateProvider.Allow": 10, "ActionsUsed.People": 10,
	"SCIM": 10, "GroupsUntil": 10, "AttachedUntil": 10, "AddUserToGroup.SetExpires": 10, "AddUserToGroup.Expires": 10, "AttachPolicy.SetExpires": 10, "AttachPolicy.Expires": 10, "AskRefusals.Account": 10, "Refusals.Since": 10, "Usage.Stored": 10, "History.Forked": 12, "Guarded.Seen": apart, "Guarded.By": apart,
	"Enrolment.Node": 10, "DeleteEnrolment.Node": 10, "Change.AccessRequest": 11, "Change.Approvers": 11, "Change.Node": 11, "Change.Grantor": 12,
	"Provider.POSIX": 12, "Account.POSIX": 12, "UpdateProvider.SetPOSIX": 12, "UpdateProvider.POSIX": 12, "SetMFA": 12, "MFA": 12,
	"Progress.Status": 12,
	"User.Role":       apart, "Change.Controls": apart, "Change.Limited": apart, "Change.Flag": apart, "Change.DeletedUser": apart}

// apart is the level of fields whose golden file is one of their own.
const apart = math.MaxUint16

// before runs do with records as builds before a feature level know them.
func before(level uint16, do func()) {
	filledLevel = level - 1
	defer func() { filledLevel = nextLevel }()
	do()
}

// nextLevel can already have fields of frames, which need no store at that level.
const nextLevel = FeatureLevel + 1

var filledLevel = nextLevel

// levelOfField returns the feature level that introduced a field, or zero if its type has always had it. A record's field without
// a declaration has no level yet: the test of package record reports it.
func levelOfField(of reflect.Type, f reflect.StructField) uint16 {
	if d, declared := record.DeclarationOf(of, f.Name); declared {
		return d.Level
	}
	if len(record.Declarations(of)) > 0 {
		return apart
	}
	if level, err := strconv.ParseUint(f.Tag.Get("since"), 10, 16); err == nil {
		return uint16(level)
	}
	return encodedByHand[of.Name()+"."+f.Name]
}

// encodedByHand are the levels of the fields that have neither a declaration nor a tag.
var encodedByHand = map[string]uint16{
	"Use.API": 6, "Quotas.TotalKeys": 8, "Quotas.TotalServiceAccounts": 8, "Guarded.Seen": 10, "Guarded.By": 10, "History.Forked": 12,
	"Guarded.Ancestry": 13, "Guarded.Lineage": 14, "Guarded.Leaked": 14, "Guarded.Spared": 20,
}

func fill(v reflect.Value, n *int) {
	if v.Type() == reflect.TypeFor[iam.Gossip]() { // a later field: the others keep their values
		v.Set(reflect.ValueOf(iam.Gossip{Oldest: 1, Newest: 3, Current: 2}))
		return
	}
	if v.Type() == reflect.TypeFor[iam.Restored]() { // whose change is of one record
		fill(v.FieldByName("Change").FieldByName("Bucket"), n)
		fill(v.FieldByName("Owner"), n)
		return
	}
	*n++
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			level, isLate := late[v.Type().Field(i).Name]
			if !isLate { // a name that others have too
				level, isLate = late[v.Type().Name()+"."+v.Type().Field(i).Name]
			}
			if declared := levelOfField(v.Type(), v.Type().Field(i)); declared > iam.BaseLevel {
				level, isLate = declared, true
			}
			if v.Type() == reflect.TypeFor[iam.Change]() {
				if table := record.Declarations(v.Field(i).Type().Elem()); len(table) > 0 && table[0].Level > iam.BaseLevel {
					level, isLate = table[0].Level, true
				}
			}
			switch own := 0; {
			case !isLate:
				fill(v.Field(i), n)
			case level <= filledLevel:
				fill(v.Field(i), &own)
			}
		}
	case reflect.Slice:
		if v.Type() == reflect.TypeFor[iam.Sealed]() {
			v.SetBytes(slices.Clone(sealedForTest))
			return
		}
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		for i := range v.Len() {
			fill(v.Index(i), n)
		}
	case reflect.Array:
		for i := range v.Len() {
			fill(v.Index(i), n)
		}
	case reflect.Interface: // a command in a batch
		group := reflect.New(reflect.TypeFor[iam.CreateGroup]()).Elem()
		fill(group, n)
		v.Set(group)
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), n)
	case reflect.String:
		v.SetString("text-" + string(rune('a'+*n%26)) + string(rune('a'+*n/26%26)))
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(uint64(1 + *n%200))
	case reflect.Int64:
		v.SetInt(1700000000000 + int64(*n))
	default:
		panic("a kind of field that the test does not know: " + v.Type().String())
	}
}

// filledCommands returns every command of the table with all fields set.
func filledCommands() []iam.Command {
	var all []iam.Command
	for _, k := range kinds {
		v := reflect.New(k.of)
		n := 0
		fill(v.Elem(), &n)
		all = append(all, v.Elem().Interface().(iam.Command))
	}
	return all
}

func envelope(c iam.Command) iam.Envelope {
	return iam.Envelope{Command: c, Request: [16]byte{1, 2, 15: 16}, Actor: "arn:aws:iam::000000000000:root", Time: 1700000000000}
}

func mustEntry(t testing.TB, e iam.Envelope) []byte {
	t.Helper()
	b, err := AppendEntry(nil, e)
	if err != nil {
		t.Fatalf("AppendEntry(%T): %v", e.Command, err)
	}
	return b
}

// TestEveryFieldOfEveryCommandSurvives fails when a field was added to a record and forgotten in package record.
func TestEveryFieldOfEveryCommandSurvives(t *testing.T) {
	for _, c := range filledCommands() {
		want := envelope(c)
		got, rest, err := DecodeEntry(mustEntry(t, want))
		if err != nil || len(rest) > 0 {
			t.Errorf("%T: %v, %d bytes left", c, err, len(rest))
		} else if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%T differs (-written +read):\n%s", c, diff)
		}
	}
}

func TestEmptyCommandsSurvive(t *testing.T) {
	for _, k := range kinds {
		want := iam.Envelope{Command: reflect.Zero(k.of).Interface().(iam.Command)}
		switch want.Command.(type) {
		case iam.Guarded:
			want.Command = iam.Guarded{Command: iam.DeleteUser{}}
		case iam.Recorded:
			want.Command = iam.Recorded{Command: iam.DeleteUser{}}
		}
		got, _, err := DecodeEntry(mustEntry(t, want))
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%T: %v (-written +read):\n%s", k.of, err, diff)
		}
	}
}

// TestEveryCommandHasAKind reads package iam's source, since Go cannot list the
// types that implement an interface.
func TestEveryCommandHasAKind(t *testing.T) {
	paths, _ := filepath.Glob("../*.go")
	declared := map[string]bool{}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv != nil && f.Name.Name == "command" {
				declared[f.Recv.List[0].Type.(*ast.Ident).Name] = true
			}
		}
	}
	known := map[string]bool{"EndSharedBuckets": true} // which is written as another, see package released
	for _, k := range kinds {
		known[k.of.Name()] = true
	}
	if len(declared) == 0 || !maps.Equal(declared, known) {
		t.Errorf("iam declares the commands\n%v\nand wire knows\n%v", slices.Sorted(maps.Keys(declared)), slices.Sorted(maps.Keys(known)))
	}
}

func TestEntriesThatShareARecordAreReadOneByOne(t *testing.T) {
	first, second := envelope(iam.DeleteBucket{Name: "a"}), envelope(iam.DeleteBucket{Name: "b"})
	b := mustEntry(t, first)
	b, err := AppendEntry(b, second)
	if err != nil {
		t.Fatal(err)
	}
	got, rest, err := DecodeEntry(b)
	if err != nil || !reflect.DeepEqual(got, first) {
		t.Fatalf("first = %+v, %v", got, err)
	}
	if got, rest, err = DecodeEntry(rest); err != nil || len(rest) > 0 || !reflect.DeepEqual(got, second) {
		t.Fatalf("second = %+v, %v, %d bytes left", got, err, len(rest))
	}
}

func TestDamagedEntriesAreRefused(t *testing.T) {
	good := mustEntry(t, envelope(filled[iam.CreateUser]()))
	for i := range good {
		for _, bit := range []byte{1, 0x80} {
			bad := slices.Clone(good)
			bad[i] ^= bit
			if _, _, err := DecodeEntry(bad); !errors.Is(err, ErrCorrupt) {
				t.Fatalf("byte %d changed by %#x: error %v, want ErrCorrupt", i, bit, err)
			}
		}
		if _, _, err := DecodeEntry(good[:i]); !errors.Is(err, ErrCorrupt) {
			t.Fatalf("cut after %d bytes: error %v, want ErrCorrupt", i, err)
		}
	}
}

func TestUnknownKindsSaySo(t *testing.T) {
	for _, row := range []struct {
		name                 string
		kind, version, level uint16
		ignorable            bool
	}{
		{"a kind of the future", 999, 1, 1, false},
		{"a kind of the future that may be passed over", 999, 1, 1, true},
		{"a newer version of a known kind", 2, 2, 1, false},
		{"a newer feature level", 2, 1, FeatureLevel + 1, false},
	} {
		b := mustEntry(t, envelope(iam.DeleteBucket{Name: "a"}))
		end := len(b)
		b = append(b, "next"...)
		patch16(b[2:], row.kind)
		patch16(b[4:], row.version)
		patch16(b[6:], row.level)
		if row.ignorable {
			b[1] |= flagIgnorable
		}
		seal(b[:end])
		_, rest, err := DecodeEntry(b)
		want := &UnknownKindError{row.kind, row.version, row.level, row.ignorable}
		var got *UnknownKindError
		if !errors.As(err, &got) || *got != *want || string(rest) != "next" {
			t.Errorf("%s: error %v and rest %q, want %v", row.name, err, rest, want)
		}
	}
}

func TestTooLargeAnEntryIsRefused(t *testing.T) {
	_, err := AppendEntry(nil, iam.Envelope{Command: iam.CreatePolicyVersion{Document: strings.Repeat("x", MaxEntry)}})
	if !errors.Is(err, ErrTooLarge) {
		t.Errorf("body: %v, want ErrTooLarge", err)
	}
	_, err = AppendEntry(nil, iam.Envelope{Command: iam.DeleteBucket{}, Actor: iam.ARN(strings.Repeat("x", MaxActor+1))})
	if !errors.Is(err, ErrTooLarge) {
		t.Errorf("actor: %v, want ErrTooLarge", err)
	}
}

// TestRecordsMayGrow holds the rule of version.go: fields that a writer did not
// know are zero, fields that a reader does not know are refused in the log and
// skipped in the feed.
func TestRecordsMayGrow(t *testing.T) {
	write := func(fields int, extra func(*record.Codec)) []byte {
		w := record.NewWriter()
		name, account := "b", "123"
		w.Record(fields, func() {
			record.Text(w, &name)
			record.Text(w, &account)
			extra(w)
		})
		return w.Buf
	}
	short := write(2, func(*record.Codec) {})
	long := write(12, func(w *record.Codec) {
		policy, request, nested := "{}", "", [][]string{{"deep", "er"}}
		record.Text(w, &policy)
		record.Text(w, &request)
		record.Optional(w, new(*iam.Names), nil)
		record.Text(w, new(string))
		w.Flag(new(bool))
		for range 3 {
			w.Time(new(iam.Time))
		}
		record.List(w, &nested, func(texts *[]string) { record.Texts(w, texts) })
		w.Flag(new(bool))
	})
	read := func(b []byte, lenient bool) (iam.Bucket, error) {
		r := record.NewReader()
		r.Lenient = lenient
		r.Reset(b)
		var got iam.Bucket
		record.Bucket.Code(r, &got)
		return got, r.Finish()
	}
	if got, err := read(short, false); err != nil || got != (iam.Bucket{Name: "b", Account: "123"}) {
		t.Errorf("a record of an older writer: %+v, %v", got, err)
	}
	if _, err := read(long, false); err == nil {
		t.Error("a record of a newer writer was accepted by a reader of the log")
	}
	if got, err := read(long, true); err != nil || got != (iam.Bucket{Name: "b", Account: "123", Policy: "{}"}) {
		t.Errorf("a record of a newer writer, leniently: %+v, %v", got, err)
	}
}

func TestSkippingDoesNotRecurseForEver(t *testing.T) {
	deep := append([]byte{0x94, 0xa0, 0xa0, 0xa0}, bytes.Repeat([]byte{0x91}, 1<<20)...)
	r := record.NewReader()
	r.Lenient = true
	r.Reset(deep)
	var b iam.Bucket
	if record.Bucket.Code(r, &b); r.Finish() == nil {
		t.Error("a million nested arrays were accepted")
	}
}

func filledFrames() []Frame {
	progress := filled[Progress]()
	for i := range progress.Used {
		progress.Used[i].API = "" // followers see S3 servers alone
	}
	delta := Delta{Prev: 4, Index: 5, Changes: toldChanges(), Sum: state.Sum{1, 1 << 63}, Levels: filled[Bookmark]().Levels}
	frames := []Frame{
		filled[Hello](), filled[SnapshotBegin](), SnapshotChunk{toldChanges()}, filled[SnapshotEnd](), delta,
		filled[Bookmark](), filled[Pong](), filled[SigningKeys](), filled[GoAway](),
		filled[Subscribe](), progress, filled[Confirm](), filled[AskKey](), filled[Key](), filled[Refused](), filled[Trust](),
		filled[AskRefusals](), filled[Refusals](), filled[ActionsUsed](), filled[History](), filled[BucketChanged](), filled[Tried](), filled[Usage](),
		filled[AccessSummary](), filled[AskAccessSummary](), filled[AccessReported](), filled[Members](), filled[AskGateways](), filled[GatewayResults](),
	}
	for i, f := range frames {
		if typeOf(f) != byte(i+1) {
			panic("a frame is missing from the list")
		}
	}
	return frames
}

// everyChange is one change of each kind with every field set.
func everyChange() []iam.Change {
	all := filled[iam.Change]()
	var changes []iam.Change
	for i := range reflect.TypeFor[iam.Change]().NumField() {
		if reflect.ValueOf(all).Field(i).IsNil() { // came later than the builds of the test
			continue
		}
		var c iam.Change
		reflect.ValueOf(&c).Elem().Field(i).Set(reflect.ValueOf(all).Field(i))
		changes = append(changes, c)
	}
	return changes
}

// toldChanges are those that sidecars are told of.
func toldChanges() []iam.Change {
	return slices.DeleteFunc(everyChange(), func(c iam.Change) bool { return c.Delete == nil && !state.Told(c.Table()) })
}

func withoutSecrets(f Frame) Frame {
	switch f := f.(type) {
	case Delta:
		f.Changes = public(f.Changes)
		return f
	case SnapshotChunk:
		f.Changes = public(f.Changes)
		return f
	}
	return f
}

// public is [state.Public] for changes of which the last deletes from a table that only the test has.
func public(changes []iam.Change) []iam.Change {
	return append(state.Public(changes), changes[len(changes)-1])
}

func TestEveryFieldOfEveryFrameSurvivesButSecrets(t *testing.T) {
	var stream []byte
	for _, f := range filledFrames() {
		var err error
		if stream, err = AppendFrame(stream, f); err != nil {
			t.Fatalf("AppendFrame(%T): %v", f, err)
		}
	}
	if i := bytes.Index(stream, sealedForTest); i >= 0 {
		t.Errorf("a sealed secret is in the frames at byte %d", i)
	}
	r := NewFrameReader(bytes.NewReader(stream))
	for _, f := range filledFrames() {
		got, err := r.Read()
		if err != nil {
			t.Fatalf("read %T: %v", f, err)
		}
		if diff := cmp.Diff(withoutSecrets(f), got); diff != "" {
			t.Errorf("%T differs (-written +read):\n%s", f, diff)
		}
	}
	if _, err := r.Read(); err != io.EOF {
		t.Errorf("after the last frame: %v, want io.EOF", err)
	}
}

func TestPublicLeavesTheOriginalAlone(t *testing.T) {
	changes := everyChange()
	state.Public(changes)
	if diff := cmp.Diff(everyChange(), changes); diff != "" {
		t.Errorf("Public changed its argument:\n%s", diff)
	}
}

func TestFramesOfTheFutureArePassedOver(t *testing.T) {
	stream := append([]byte{0, 0, 0, 4, 200}, "???"...)
	stream, err := AppendFrame(stream, Pong{Nonce: 1})
	if err != nil {
		t.Fatal(err)
	}
	if f, err := NewFrameReader(bytes.NewReader(stream)).Read(); err != nil || f != (Pong{Nonce: 1}) {
		t.Errorf("Read = %v, %v", f, err)
	}
}

func TestCutStreamsAreNotAnEnd(t *testing.T) {
	stream, err := AppendFrame(nil, filled[Hello]())
	if err != nil {
		t.Fatal(err)
	}
	for i := 1; i < len(stream); i++ {
		if _, err := NewFrameReader(bytes.NewReader(stream[:i])).Read(); !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Fatalf("cut after %d of %d bytes: %v, want io.ErrUnexpectedEOF", i, len(stream), err)
		}
	}
}

func TestDerivedKeysDoNotPrint(t *testing.T) {
	k := SigningKey{AccessKey: "AKIA", Key: DerivedKey{0xde, 0xad, 0xbe, 0xef}}
	for _, format := range []string{"%v", "%+v", "%#v", "%x", "%d", "%s"} {
		if s := strings.ToLower(sprintf(format, k)); strings.Contains(s, "dead") || strings.Contains(s, "222") {
			t.Errorf("%s shows the key: %s", format, s)
		}
	}
}

// golden compares b with a file of testdata/v1, which is never changed once its
// version is released.
func golden(t *testing.T, name string, b []byte) {
	t.Helper()
	path := filepath.Join("testdata", "v1", name)
	text := hexLines(b)
	if *update && !isReleasedGolden(t, name) {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	const remedy = "`go test ./iam/wire -update` writes the golden files of an unreleased level"
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v: %s", err, remedy)
	}
	if diff := cmp.Diff(string(want), text); diff != "" {
		t.Errorf("%s is not what is written now; %s (-golden +now):\n%s", name, remedy, diff)
	}
}

func hexLines(b []byte) string {
	var lines strings.Builder
	for line := range slices.Chunk(b, 32) {
		lines.WriteString(hex.EncodeToString(line) + "\n")
	}
	return lines.String()
}

func TestEntriesAreWrittenAsEver(t *testing.T) {
	name := func(i int, c iam.Command) string {
		return "entry-" + pad(int(kinds[i].number)) + "-" + reflect.TypeOf(c).Name()
	}
	var former [][]byte
	before(5, func() {
		for i, c := range filledCommands() {
			former = append(former, mustEntry(t, envelope(c)))
			golden(t, name(i, c)+".hex", former[i])
		}
	})
	for level := uint16(5); level <= FeatureLevel; level++ {
		before(level+1, func() {
			for i, c := range filledCommands() {
				b := mustEntry(t, envelope(c))
				if bytes.Equal(b, former[i]) {
					continue
				}
				former[i] = b
				golden(t, fmt.Sprintf("%s-level%d.hex", name(i, c), level), b)
				if got := EntryLevel(b); got != max(level, LevelOf(c)) {
					t.Errorf("%s with fields of level %d says level %d", name(i, c), level, got)
				}
			}
		})
	}
}

// TestAGuardOfRecordsIsWrittenAsEver holds that only a command that has one, or says who signed, is of a later level.
func TestAGuardOfRecordsIsWrittenAsEver(t *testing.T) {
	for name, guarded := range map[string]iam.Guarded{
		"seen": {Command: iam.DeleteUser{}, Seen: filled[[]iam.Seen]()},
		"by":   {Command: iam.DeleteUser{}, By: filled[iam.Signer]()},
	} {
		want := envelope(guarded)
		entry := mustEntry(t, want)
		golden(t, "entry-49-Guarded-"+name+".hex", entry)
		got, _, err := DecodeEntry(entry)
		if diff := cmp.Diff(want, got); err != nil || diff != "" || EntryLevel(entry) != 10 {
			t.Errorf("level %d, want 10, %v (-written +read):\n%s", EntryLevel(entry), err, diff)
		}
	}
	if level := EntryLevel(mustEntry(t, envelope(iam.Guarded{Command: iam.DeleteUser{}}))); level != 3 {
		t.Errorf("without one, the level is %d, want 3", level)
	}
}

func TestFramesAreWrittenAsEver(t *testing.T) {
	former := map[string][]byte{}
	write := func(ending string) {
		for _, f := range filledFrames() {
			b, err := AppendFrame(nil, f)
			if err != nil {
				t.Fatal(err)
			}
			if name := "frame-" + pad(int(typeOf(f))) + "-" + reflect.TypeOf(f).Name(); !bytes.Equal(b, former[name]) {
				golden(t, name+ending, b)
				former[name] = b
			}
		}
	}
	before(10, func() { write(".hex") })
	for level := uint16(10); level <= nextLevel; level++ {
		before(level+1, func() { write(fmt.Sprintf("-level%d.hex", level)) })
	}
}

// TestABatchHasTheLevelOfWhatIsInIt holds that a node which does not know a command in a
// batch is stopped by the entry's level.
func TestABatchHasTheLevelOfWhatIsInIt(t *testing.T) {
	for level, c := range map[uint16]iam.Command{2: iam.DeleteUser{}, 5: iam.SetOrigin{Origin: "minio:eu"}} {
		want := envelope(iam.Batch{Commands: []iam.Command{c}})
		entry := mustEntry(t, want)
		got, _, err := DecodeEntry(entry)
		if diff := cmp.Diff(want, got); err != nil || diff != "" || EntryLevel(entry) != level {
			t.Errorf("%T: level %d, want %d, %v\n%s", c, EntryLevel(entry), level, err, diff)
		}
	}
	if _, err := AppendEntry(nil, envelope(iam.Batch{Commands: []iam.Command{iam.RaiseLevel{}}})); err == nil {
		t.Error("a batch holds a command of level 2")
	}
}
