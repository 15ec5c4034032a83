"""A Lambda runtime that passes each event of "queues run" to a function. Its arguments are the ARN and the invocation type."""

import http.client
import os
import sys
import time


def call(address, method, path, body=None, headers={}):
    connection = http.client.HTTPConnection(address)
    connection.request(method, path, body, headers)
    response = connection.getresponse()
    return response.status, response.headers, response.read()


arn, invocation_type = sys.argv[1:]
region, account = arn.split(":")[3:5]
runtime, server = os.environ["AWS_LAMBDA_RUNTIME_API"], "127.0.0.1:" + os.environ["GATEWAY_PORT"]
request_headers = {"Authorization": f"AWS4-HMAC-SHA256 Credential={account}/20260101/{region}/lambda/aws4_request, SignedHeaders=host, Signature=0", "X-Amz-Invocation-Type": invocation_type, "User-Agent": "relay"}
while True:
    _, invocation, event = call(runtime, "GET", "/2018-06-01/runtime/invocation/next")
    while (response := call(server, "POST", f"/2015-03-31/functions/{arn}/invocations", event, request_headers))[0] == 429:
        time.sleep(0.2)  # the function is at its reserved concurrency
    status, headers, result = response
    outcome = "response" if status in (200, 202) and "X-Amz-Function-Error" not in headers else "error"
    call(runtime, "POST", f"/2018-06-01/runtime/invocation/{invocation['Lambda-Runtime-Aws-Request-Id']}/{outcome}", result)
