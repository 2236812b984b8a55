// Package persontest checks that a person's Denies reach all of that person's credentials and no other person's, and that no Allow spreads.
package persontest
