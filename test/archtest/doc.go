// Package archtest tests the import rules of ARCHITECTURE.md, what pure packages must not
// touch, and that every package says what it is for. The tables in laws_test.go are policy:
// when a test fails, change the code, not the table.
package archtest
