// Package forwarding runs the project of the LocalStack guide with SeaweedFS and dynalite behind
// "queues dev --forward". Run it with make check STEP=forwarding.
package forwarding
