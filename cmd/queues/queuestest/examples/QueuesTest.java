// With queues on the PATH and Java 17 or later, run: java QueuesTest.java
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.regex.Pattern;

public class QueuesTest {
    /** An order comes back after a lost delete. */
    public static void main(String[] args) throws Exception {
        try (var queues = new Queues()) {
            queues.sqs("CreateQueue", """
                {"QueueName": "orders"}""");
            queues.sqs("SendMessage", """
                {"QueueUrl": "orders", "MessageBody": "order 1"}""");

            queues.post("faults", """
                {"fault": "lost_delete", "queue": "orders", "count": 1}""");
            consume(queues);
            queues.post("clock", """
                {"advance": "31s"}""");
            consume(queues);

            queues.get("queues/orders/wait?visible=0&inFlight=0");
            var history = queues.get("queues/orders/history");
            if (!Queues.field(history, "received").equals("2")) throw new AssertionError(history);
        }
    }

    static void consume(Queues queues) throws Exception {
        var message = queues.sqs("ReceiveMessage", """
            {"QueueUrl": "orders"}""");
        queues.sqs("DeleteMessage", """
            {"QueueUrl": "orders", "ReceiptHandle": "%s"}""".formatted(Queues.field(message, "ReceiptHandle")));
    }
}

/** A server on free ports, which also stops if the test is killed. Give {@code endpoint} to the SDK's endpointOverride. */
class Queues implements AutoCloseable {
    final URI endpoint;
    private final URI bench;
    private final Process server;
    private final HttpClient http = HttpClient.newHttpClient();

    Queues() throws Exception {
        var command = "queues dev --listen 127.0.0.1:0 --admin 127.0.0.1:0 --region us-east-1 --log-format json --stop-with-stdin";
        server = new ProcessBuilder(command.split(" ")).start();
        var ready = server.errorReader().lines().peek(System.err::println)
            .filter(line -> line.contains("\"msg\":\"serving\""))
            .findFirst().orElseThrow(() -> new AssertionError("queues did not start"));
        endpoint = URI.create(field(ready, "endpoint"));
        bench = URI.create("http://" + field(ready, "admin") + "/test/");
    }

    String sqs(String action, String json) throws Exception {
        return call(HttpRequest.newBuilder(endpoint).POST(BodyPublishers.ofString(json))
            .headers("Content-Type", "application/x-amz-json-1.0", "X-Amz-Target", "AmazonSQS." + action));
    }

    String get(String path) throws Exception {
        return call(HttpRequest.newBuilder(bench.resolve(path)));
    }

    String post(String path, String json) throws Exception {
        return call(HttpRequest.newBuilder(bench.resolve(path)).POST(BodyPublishers.ofString(json)));
    }

    private String call(HttpRequest.Builder request) throws Exception {
        var answer = http.send(request.build(), BodyHandlers.ofString());
        if (answer.statusCode() >= 300) throw new AssertionError(answer.body());
        return answer.body();
    }

    /** Stands in for your JSON library: the JDK has none. */
    static String field(String json, String name) {
        var match = Pattern.compile("\"" + name + "\":\"?([^\",}]*)").matcher(json);
        if (!match.find()) throw new AssertionError("no " + name + " in " + json);
        return match.group(1);
    }

    @Override
    public void close() throws Exception {
        server.getOutputStream().close();
        server.onExit().join();
    }
}
