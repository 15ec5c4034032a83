suffix: failed
batch: {dev: 5, live: 10}
