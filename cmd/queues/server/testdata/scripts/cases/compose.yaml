services:
  db: {image: postgres}
  cloud:
    image: localstack/localstack
    environment: ["AWS_DEFAULT_REGION=${REGION:-ap-south-1}", "TEAM=${STAGE}-"]
    volumes: ["./ready.d:/etc/localstack/init/ready.d:ro"]
