// Package keyring holds the principals, with their access keys and bearer tokens.
//
//   - They are in a YAML file. The environment can add one key of the root user.
//   - A principal may also trust the tokens of an [Issuer]. [Federation] makes its sessions.
//   - [Issue], [SetDisabled] and [Remove] edit the file's tree. Comments and order stay,
//     but blank lines and indentation do not.
//   - A file that other users can write is rejected. So is an invalid version: the
//     errors name their lines, and the previous version stays in use.
//   - There is no polling. The file is reloaded when the OS reports a change, or
//     on [Keyring.Reload].
//   - No error, warning or log line has a secret, and no [Secret] prints itself.
//   - Lookups do not allocate. The caller supplies the time.
package keyring
