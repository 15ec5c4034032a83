import io.awspring.cloud.sns.core.SnsTemplate;
import io.awspring.cloud.sqs.annotation.SnsNotificationMessage;
import io.awspring.cloud.sqs.annotation.SqsListener;
import io.awspring.cloud.sqs.listener.QueueNotFoundStrategy;
import io.awspring.cloud.sqs.listener.SqsHeaders;
import io.awspring.cloud.sqs.listener.Visibility;
import io.awspring.cloud.sqs.listener.acknowledgement.Acknowledgement;
import io.awspring.cloud.sqs.operations.SqsTemplate;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.support.MessageBuilder;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.services.sns.SnsClient;
import software.amazon.awssdk.services.sqs.SqsAsyncClient;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.model.QueueDoesNotExistException;

/** A Spring Boot application with Spring Cloud AWS. Only the environment tells it the endpoint and the credentials. */
@EnableAutoConfiguration
public class Spring extends Steps {
  public record Order(int id, String note) {}

  /** What the listeners have seen, in order. */
  static final BlockingQueue<Object> seen = new LinkedBlockingQueue<>();
  static final SqsClient sqs = SqsClient.create();

  @SqsListener("jobs")
  void job(Message<Order> message) {
    seen.add(message);
  }

  @SqsListener(QUEUE_ARN + "orders.fifo")
  void ordered(Order order) {
    seen.add(order.id());
  }

  @SqsListener("batches")
  void batch(List<Order> orders) {
    orders.forEach(order -> seen.add(order.id()));
  }

  @SqsListener(value = "manual", acknowledgementMode = "MANUAL")
  void manual(Order order, Visibility visibility, Acknowledgement acknowledgement) {
    visibility.changeTo(600);
    seen.add(acknowledgement);
  }

  @SqsListener(value = "always", acknowledgementMode = "ALWAYS")
  void always(Order order) {
    seen.add(order);
    throw new IllegalStateException("the listener fails");
  }

  @SqsListener("source")
  void failing(Order order, Visibility visibility, @Header(SqsHeaders.MessageSystemAttributes.SQS_APPROXIMATE_RECEIVE_COUNT) String count) {
    seen.add(count);
    visibility.changeTo(0);
    throw new IllegalStateException("the listener fails");
  }

  @SqsListener("everything")
  void notification(@SnsNotificationMessage Order order) {
    seen.add(order);
  }

  @SqsListener("books")
  void rawNotification(Order order, @Header("kind") String kind) {
    seen.add(List.of(order, kind));
  }

  static void create(String name, Map<String, String> attributes) {
    sqs.createQueue(r -> r.queueName(name).attributesWithStrings(attributes));
  }

  static void awaitInFlight(String queue, int count) throws Exception {
    String name = "ApproximateNumberOfMessagesNotVisible";
    eventually("in flight", () -> sqs.getQueueAttributes(r -> r.queueUrl(urlOf(queue)).attributeNamesWithStrings(name)).attributesAsStrings().get(name), "" + count);
  }

  static List<Object> nextSeen(int count) throws InterruptedException {
    var all = new ArrayList<>();
    while (all.size() < count) {
      all.add(next(seen));
    }
    return all;
  }

  static Object nextJob() throws InterruptedException {
    return ((Message<?>) next(seen)).getPayload();
  }

  public static void main(String[] args) {
    version(SqsTemplate.class.getProtectionDomain().getCodeSource().getLocation().getPath().replaceAll(".*-|\\.jar", ""));
    // Spring creates the other queues when their listeners start.
    create("dead", Map.of());
    create("source", Map.of("RedrivePolicy", redrivePolicy("dead", 2)));
    create("orders.fifo", Map.of("FifoQueue", "true"));
    create("everything", Map.of("Policy", ADMIT_TOPICS));
    create("books", Map.of("Policy", ADMIT_TOPICS));
    var context = SpringApplication.run(Spring.class, "--logging.level.root=off", "--spring.main.banner-mode=off", "--spring.main.register-shutdown-hook=false");
    var template = context.getBean(SqsTemplate.class);
    var order = new Order(7, BODY);

    step("listener", () -> {
      template.send(to -> to.queue("jobs").payload(order).header("text", BODY).header("count", 3).header("price", 1.5));
      var got = (Message<?>) next(seen);
      same("payload", got.getPayload(), order);
      same("headers", List.of(got.getHeaders().get("text"), got.getHeaders().get("count"), got.getHeaders().get("price")), List.of(BODY, 3, 1.5));
      awaitInFlight("jobs", 0);
    });
    step("batch", () -> {
      template.sendMany("batches", IntStream.range(0, 10).mapToObj(i -> MessageBuilder.withPayload(new Order(i, BODY)).build()).toList());
      same("IDs", nextSeen(10).stream().sorted().toList(), IntStream.range(0, 10).boxed().toList());
      awaitInFlight("batches", 0);
    });
    step("fifo", () -> {
      IntStream.range(0, 30).forEach(i -> template.send(to -> to.queue("orders.fifo").payload(new Order(i, "")).messageGroupId("g")));
      same("order", nextSeen(30), IntStream.range(0, 30).boxed().toList());
      awaitInFlight("orders.fifo", 0);
    });
    step("manual-acknowledgment", () -> {
      template.send("manual", order);
      var acknowledgement = (Acknowledgement) next(seen);
      awaitInFlight("manual", 1);
      acknowledgement.acknowledge();
      awaitInFlight("manual", 0);
    });
    step("acknowledgment-after-failure", () -> {
      template.send("always", order);
      same("payload", next(seen), order);
      awaitInFlight("always", 0);
      same("redelivered", seen.peek(), null);
    });
    step("dead-letter", () -> {
      template.send("source", order);
      same("receive counts", nextSeen(2), List.of("1", "2"));
      same("payload", template.receive("dead", Order.class).orElseThrow().getPayload(), order);
    });
    step("notification", () -> {
      var sns = context.getBean(SnsClient.class);
      for (String queue : List.of("everything", "books")) {
        String topic = sns.createTopic(r -> r.name("to-" + queue)).topicArn();
        sns.subscribe(r -> r.topicArn(topic).protocol("sqs").endpoint(QUEUE_ARN + queue).attributes(Map.of("RawMessageDelivery", "" + queue.equals("books"))));
      }
      context.getBean(SnsTemplate.class).sendNotification("to-everything", order, "New order");
      same("in an envelope", next(seen), order);
      context.getBean(SnsTemplate.class).convertAndSend("to-books", order, Map.of("kind", "book"));
      same("raw", next(seen), List.of(order, "book"));
      awaitInFlight("everything", 0);
      awaitInFlight("books", 0);
    });
    step("missing-queue", () -> {
      var strict = SqsTemplate.builder().sqsAsyncClient(context.getBean(SqsAsyncClient.class)).configure(o -> o.queueNotFoundStrategy(QueueNotFoundStrategy.FAIL)).build();
      same("cause", NestedExceptionUtils.getRootCause(thrown(RuntimeException.class, () -> strict.send("nothing", order))).getClass(), QueueDoesNotExistException.class);
    });
    step("throttling", () -> {
      var limited = SqsTemplate.newTemplate(SqsAsyncClient.builder().credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("limited", "test")))
          .overrideConfiguration(c -> c.retryStrategy(s -> s.maxAttempts(20))).build());
      IntStream.range(0, 3).forEach(i -> limited.send("batches", new Order(i, "")));
      same("IDs", nextSeen(3).stream().sorted().toList(), List.of(0, 1, 2));
      awaitInFlight("batches", 0);
    });
    step("restart", () -> {
      restartServer();
      template.send("jobs", order);
      same("payload", nextJob(), order);
    });
    step("endpoint-token", () -> {
      SqsTemplate.newTemplate(SqsAsyncClient.builder().endpointOverride(URI.create(TOKEN_ENDPOINT))
          .credentialsProvider(StaticCredentialsProvider.create(AwsSessionCredentials.create("ASIAUNKNOWN", "secret", "session"))).build()).send("jobs", order);
      same("payload", nextJob(), order);
    });
    done();
  }
}
