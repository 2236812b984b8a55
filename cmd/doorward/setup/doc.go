// Package setup turns a host with the package into a working server, for `doorward setup`.
//
// A run first computes a plan from the options and the host's files, without side effects. It then checks what the plan
// depends on, and applies it in steps that can all be repeated.
//
// These are the ways in which a run could do harm, and what prevents each:
//
//   - Losing a key. A key file is only ever created; a second key gets a second name. Only the copy that a run has
//     just made of an encryption key is removed, if the store rejects it. A TLS key is copied before it is renewed.
//   - Losing a store or objects. A trial is copied only into empty directories, a host with a store joins no other,
//     and the kind of storage is fixed once the gateway has joined. Old storage is removed only if it has no buckets.
//   - A wrong restore. The backup, its MAC and the key are verified first, and no other node may respond. A present
//     store needs a confirmation, and is only moved. No backup is pruned, and no deleted user is created again.
//   - Losing an edit. The record has the values that earlier runs wrote, and any other value needs a confirmation.
//   - A crash. The choices are recorded before the settings change, and the values after. Secrets are on the disk
//     before the store has them.
//   - Granting access. Users are created only until a run has finished, and an existing user gets no permission.
//   - Revealing a secret. Secrets travel in private files and on standard input, and a dry run omits them.
//   - Running a service's input as root. Programs that read a service's files run as its system user. A restore
//     reads its backup as root, and accepts it only with a valid MAC.
//   - Writing through a link in a trial, which belongs to another user. Root writes only new names in the copy.
package setup
