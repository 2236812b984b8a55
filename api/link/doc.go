// Package link implements links, with which anyone can download an object or a folder.
package link
