{"DelaySeconds": "8"}
