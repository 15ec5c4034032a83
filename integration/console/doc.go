// Package console tests the console in a real browser: make check STEP=browser-all.
//
//   - The tests need Chromium, the AWS CLI and axe-core, so they have the build tag
//     "browser". The script run installs what is missing.
//   - They find things as a reader does, by role and name, and use real clicks and keys.
//   - Every page fails its test on an exception, a violation of the Content-Security-Policy
//     or a request to another host.
//   - They run one at a time in a browser, since they need its focus.
package console
