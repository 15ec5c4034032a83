// Package keyring knows the principals, the access keys with which they sign, and
// the tokens that they send.
//
// Principles:
//
//   - They are in a file that people write and programs change ([Issue],
//     [SetDisabled], [Remove]), and there can be one root key in the environment.
//   - A file that other users can write is refused. Errors in a new version are
//     reported with their line, and the previous version stays in use.
//   - There is no polling. The file is reloaded when the OS reports a change, or
//     on [Keyring.Reload].
//   - No error, warning or log line has a secret, and no [Secret] prints itself.
//   - Lookups do not allocate. The caller supplies the time.
package keyring
