import static software.amazon.awssdk.services.sqs.model.MessageSystemAttributeName.APPROXIMATE_RECEIVE_COUNT;

import java.lang.reflect.Proxy;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.util.VersionInfo;
import software.amazon.awssdk.services.sns.SnsClient;
import software.amazon.awssdk.services.sns.model.NotFoundException;
import software.amazon.awssdk.services.sns.model.PublishBatchRequestEntry;
import software.amazon.awssdk.services.sqs.SqsAsyncClient;
import software.amazon.awssdk.services.sqs.SqsClient;
import software.amazon.awssdk.services.sqs.batchmanager.SqsAsyncBatchManager;
import software.amazon.awssdk.services.sqs.model.*;

/**
 * The AWS SDK for Java 2. The argument is "sync" or "async". The SDK itself verifies the digests of bodies and
 * attributes, and takes its endpoint from the environment.
 */
public class Sdk2 extends Steps {
  static final String JOBS = urlOf("jobs");
  static final Map<String, MessageAttributeValue> ATTRIBUTES = Map.of(
      "text", MessageAttributeValue.builder().dataType("String").stringValue(BODY).build(),
      "number", MessageAttributeValue.builder().dataType("Number").stringValue("1.50").build(),
      "price", MessageAttributeValue.builder().dataType("Number.price").stringValue("-7e3").build(),
      "icon.png", MessageAttributeValue.builder().dataType("Binary.png").binaryValue(SdkBytes.fromByteArray(BYTES)).build());

  static boolean isAsync;
  static SqsClient sqs;
  static Message message;

  public static void main(String[] args) {
    version(VersionInfo.SDK_VERSION);
    isAsync = args[0].equals("async");
    sqs = connect(builder -> {});
    messageSteps();
    deploymentSteps();
    if (isAsync) {
      step("automatic-batching", Sdk2::automaticBatching);
    } else {
      topicSteps();
    }
    queueSteps();
    done();
  }

  /** Returns the client under test. The asynchronous client gets the synchronous interface, so that both run the same steps. */
  static SqsClient connect(Consumer<AwsClientBuilder<?, ?>> configure) {
    if (!isAsync) {
      return SqsClient.builder().applyMutation(configure::accept).build();
    }
    var async = SqsAsyncClient.builder().applyMutation(configure::accept).build();
    return (SqsClient) Proxy.newProxyInstance(Sdk2.class.getClassLoader(), new Class<?>[] {SqsClient.class}, (proxy, method, args) -> {
      try {
        return ((CompletableFuture<?>) SqsAsyncClient.class.getMethod(method.getName(), method.getParameterTypes()).invoke(async, args)).join();
      } catch (CompletionException e) {
        throw e.getCause();
      }
    });
  }

  static String create(String name, Map<String, String> attributes) {
    return sqs.createQueue(r -> r.queueName(name).attributesWithStrings(attributes)).queueUrl();
  }

  static String attribute(String url, String name) {
    return sqs.getQueueAttributes(r -> r.queueUrl(url).attributeNamesWithStrings(name)).attributesAsStrings().get(name);
  }

  static void send(String url, String body) {
    sqs.sendMessage(r -> r.queueUrl(url).messageBody(body));
  }

  static List<Message> receive(String url, int waitSeconds) {
    return sqs.receiveMessage(r -> r.queueUrl(url).waitTimeSeconds(waitSeconds).maxNumberOfMessages(10)
        .messageAttributeNames("All").messageSystemAttributeNames(MessageSystemAttributeName.ALL)).messages();
  }

  static Message receiveOne(String url) {
    var messages = receive(url, 20);
    same("messages", messages.size(), 1);
    return messages.get(0);
  }

  static void delete(Message m) {
    sqs.deleteMessage(r -> r.queueUrl(JOBS).receiptHandle(m.receiptHandle()));
  }

  static void changeVisibility(String url, Message m, int seconds) {
    sqs.changeMessageVisibility(r -> r.queueUrl(url).receiptHandle(m.receiptHandle()).visibilityTimeout(seconds));
  }

  static List<String> bodies(List<Message> messages) {
    return messages.stream().map(Message::body).toList();
  }

  static SendMessageBatchRequestEntry.Builder entry(String id, String body) {
    return SendMessageBatchRequestEntry.builder().id(id).messageBody(body);
  }

  static void messageSteps() {
    step("create", () -> {
      same("url", create("jobs", Map.of("VisibilityTimeout", "120")), JOBS);
      sqs.setQueueAttributes(r -> r.queueUrl(JOBS).attributesWithStrings(Map.of("MessageRetentionPeriod", "3600")));
      same("changed", attribute(JOBS, "MessageRetentionPeriod"), "3600");
      thrown(QueueNameExistsException.class, () -> create("jobs", Map.of("VisibilityTimeout", "1")));
      thrown(InvalidAttributeNameException.class, () -> attribute(JOBS, "Nonsense"));
    });
    step("find", () -> {
      same("url", sqs.getQueueUrl(r -> r.queueName("jobs")).queueUrl(), JOBS);
      same("list", sqs.listQueues(r -> r.queueNamePrefix("jo")).queueUrls(), List.of(JOBS));
    });
    step("tags", () -> {
      sqs.tagQueue(r -> r.queueUrl(JOBS).tags(Map.of("team", "a+b = c@d", "x", "1")));
      sqs.untagQueue(r -> r.queueUrl(JOBS).tagKeys("x"));
      same("tags", sqs.listQueueTags(r -> r.queueUrl(JOBS)).tags(), Map.of("team", "a+b = c@d"));
    });
    step("send", () -> {
      sqs.sendMessage(r -> r.queueUrl(JOBS).messageBody(BODY).messageAttributes(ATTRIBUTES));
      thrown(InvalidMessageContentsException.class, () -> send(JOBS, "\0"));
    });
    step("receive", () -> {
      var some = sqs.receiveMessage(r -> r.queueUrl(JOBS).visibilityTimeout(0).messageAttributeNames("icon.*", "price")).messages();
      same("selected attributes", some.get(0).messageAttributes().keySet(), Set.of("icon.png", "price"));
      message = receiveOne(JOBS);
      same("body", message.body(), BODY);
      same("text", message.messageAttributes().get("text"), ATTRIBUTES.get("text"));
      same("bytes", message.messageAttributes().get("icon.png"), ATTRIBUTES.get("icon.png"));
    });
    step("visibility", () -> {
      changeVisibility(JOBS, message, 0);
      message = receiveOne(JOBS);
      same("receive count", message.attributes().get(APPROXIMATE_RECEIVE_COUNT), "3");
      var extension = ChangeMessageVisibilityBatchRequestEntry.builder().visibilityTimeout(600);
      var out = sqs.changeMessageVisibilityBatch(r -> r.queueUrl(JOBS).entries(
          extension.id("good").receiptHandle(message.receiptHandle()).build(), extension.id("bad").receiptHandle("nonsense").build()));
      same("extended", out.successful().get(0).id(), "good");
      same("failed", out.failed().get(0).code(), "ReceiptHandleIsInvalid");
    });
    step("delete", () -> {
      delete(message);
      same("in flight", attribute(JOBS, "ApproximateNumberOfMessagesNotVisible"), "0");
      thrown(ReceiptHandleIsInvalidException.class, () -> delete(Message.builder().receiptHandle("nonsense").build()));
    });
    step("batch", () -> {
      var out = sqs.sendMessageBatch(r -> r.queueUrl(JOBS).entries(
          entry("a", BODY).messageAttributes(ATTRIBUTES).build(), entry("late", "x").delaySeconds(901).build(), entry("b", "second").build()));
      same("failed", out.failed().stream().map(e -> e.id() + " " + e.code() + " " + e.senderFault()).toList(), List.of("late InvalidParameterValue true"));
      var got = receive(JOBS, 20);
      same("bodies", Set.copyOf(bodies(got)), Set.of(BODY, "second"));
      var entries = got.stream().map(m -> DeleteMessageBatchRequestEntry.builder().id(m.messageId()).receiptHandle(m.receiptHandle()).build()).toList();
      same("deleted", sqs.deleteMessageBatch(r -> r.queueUrl(JOBS).entries(entries)).successful().size(), 2);
      thrown(BatchEntryIdsNotDistinctException.class, () -> sqs.sendMessageBatch(r -> r.queueUrl(JOBS).entries(entry("i", "x").build(), entry("i", "y").build())));
      thrown(EmptyBatchRequestException.class, () -> sqs.sendMessageBatch(r -> r.queueUrl(JOBS).entries(List.of())));
    });
    step("largest-message", () -> {
      String body = "é".repeat(512 << 10);
      send(JOBS, body);
      message = receiveOne(JOBS);
      same("intact", message.body().equals(body), true);
      delete(message);
      same("code", thrown(SqsException.class, () -> send(JOBS, body + "x")).awsErrorDetails().errorCode(), "InvalidParameterValue");
    });
    step("long-poll", () -> {
      CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS).execute(() -> send(JOBS, "wake up"));
      delete(receiveOne(JOBS));
    });
    step("cut-off", () -> {
      thrown(ApiCallTimeoutException.class, () ->
          sqs.receiveMessage(r -> r.queueUrl(JOBS).waitTimeSeconds(20).overrideConfiguration(c -> c.apiCallTimeout(Duration.ofSeconds(1)))));
      attribute(JOBS, "QueueArn"); // a busy server sees the cut no later than this
      send(JOBS, "next");
      message = receiveOne(JOBS);
      same("receive count", message.attributes().get(APPROXIMATE_RECEIVE_COUNT), "1");
      delete(message);
    });
    step("fifo", () -> {
      String url = create("orders.fifo", Map.of("FifoQueue", "true", "ContentBasedDeduplication", "true"));
      for (String body : List.of("a", "b", "a", "c")) {
        sqs.sendMessage(r -> r.queueUrl(url).messageBody(body).messageGroupId("g"));
      }
      same("order", bodies(receive(url, 20)), List.of("a", "b", "c"));
    });
    step("dead-letter", () -> {
      String dead = create("dead", Map.of());
      String source = create("source", Map.of("RedrivePolicy", redrivePolicy("dead", 1)));
      same("sources", sqs.listDeadLetterSourceQueues(r -> r.queueUrl(dead)).queueUrls(), List.of(source));
      sqs.sendMessage(r -> r.queueUrl(source).messageBody("poison").messageAttributes(ATTRIBUTES));
      changeVisibility(source, receiveOne(source), 0);
      same("second receive", receive(source, 0), List.of());
      message = receiveOne(dead);
      same("attributes", message.messageAttributes().keySet(), ATTRIBUTES.keySet());
      changeVisibility(dead, message, 0);
    });
    step("move-task", () -> {
      sqs.startMessageMoveTask(r -> r.sourceArn(QUEUE_ARN + "dead"));
      same("body", receiveOne(urlOf("source")).body(), "poison");
      same("source", sqs.listMessageMoveTasks(r -> r.sourceArn(QUEUE_ARN + "dead")).results().get(0).sourceArn(), QUEUE_ARN + "dead");
    });
  }

  static void deploymentSteps() {
    step("throttling", () -> {
      var limited = connect(b -> b.credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("limited", "test")))
          .overrideConfiguration(c -> c.retryStrategy(AwsRetryStrategy.doNotRetry())));
      var e = thrown(RequestThrottledException.class, () -> IntStream.range(0, 50).forEach(i -> limited.getQueueUrl(r -> r.queueName("jobs"))));
      same("the SDK would retry it", e.isThrottlingException(), true);
    });
    step("restart", () -> {
      send(JOBS, "before");
      message = receiveOne(JOBS);
      restartServer();
      delete(message);
      same("in flight", attribute(JOBS, "ApproximateNumberOfMessagesNotVisible"), "0");
    });
    step("endpoint-token", () -> {
      var role = connect(b -> b.endpointOverride(URI.create(TOKEN_ENDPOINT))
          .credentialsProvider(StaticCredentialsProvider.create(AwsSessionCredentials.create("ASIAUNKNOWN", "secret", "session"))));
      for (String url : List.of(role.getQueueUrl(r -> r.queueName("jobs")).queueUrl(), "https://sqs.us-east-1.amazonaws.com/000000000000/jobs")) {
        role.sendMessage(r -> r.queueUrl(url).messageBody("from a role"));
        delete(receiveOne(JOBS));
      }
    });
  }

  static void automaticBatching() throws Exception {
    try (var batches = SqsAsyncBatchManager.builder().client(SqsAsyncClient.create()).scheduledExecutor(Executors.newScheduledThreadPool(2)).build()) {
      var calls = new ArrayList<CompletableFuture<?>>();
      for (int i = 0; i < 25; i++) {
        String body = BODY + i;
        calls.add(batches.sendMessage(r -> r.queueUrl(JOBS).messageBody(body).messageAttributes(ATTRIBUTES)));
      }
      calls.forEach(CompletableFuture::join);
      var got = new HashMap<String, Message>();
      eventually("messages", () -> {
        batches.receiveMessage(r -> r.queueUrl(JOBS)).join().messages().forEach(m -> got.put(m.body(), m));
        return got.size();
      }, 25);
      got.values().stream().map(m -> batches.changeMessageVisibility(r -> r.queueUrl(JOBS).receiptHandle(m.receiptHandle()).visibilityTimeout(600)))
          .toList().forEach(CompletableFuture::join);
      got.values().stream().map(m -> batches.deleteMessage(r -> r.queueUrl(JOBS).receiptHandle(m.receiptHandle()))).toList().forEach(CompletableFuture::join);
      same("in flight", attribute(JOBS, "ApproximateNumberOfMessagesNotVisible"), "0");
    }
  }

  static void topicSteps() {
    var sns = SnsClient.create();
    String events = TOPIC_ARN + "events";
    var attributes = Map.of("kind", software.amazon.awssdk.services.sns.model.MessageAttributeValue.builder().dataType("String").stringValue("book <&> é").build());
    step("create-topic", () -> same("arn", sns.createTopic(r -> r.name("events")).topicArn(), events));
    step("subscribe", () -> {
      create("books", Map.of("Policy", ADMIT_TOPICS));
      sns.subscribe(r -> r.topicArn(events).protocol("sqs").endpoint(QUEUE_ARN + "books")
          .attributes(Map.of("RawMessageDelivery", "true", "FilterPolicy", "{\"kind\": [{\"prefix\": \"book\"}]}")));
    });
    step("publish", () -> {
      sns.publish(r -> r.topicArn(events).message(BODY).messageAttributes(attributes));
      message = receiveOne(urlOf("books"));
      same("body", message.body(), BODY);
      same("attribute", message.messageAttributes().get("kind").stringValue(), "book <&> é");
    });
    step("publish-batch", () -> {
      var out = sns.publishBatch(r -> r.topicArn(events).publishBatchRequestEntries(
          PublishBatchRequestEntry.builder().id("a").message("book").messageAttributes(attributes).build(),
          PublishBatchRequestEntry.builder().id("bad").message("x").subject("two\nlines").build(),
          PublishBatchRequestEntry.builder().id("b").message("other").build()));
      same("failed", out.failed().stream().map(e -> e.id() + " " + e.code()).toList(), List.of("bad InvalidParameter"));
      same("filtered", receiveOne(urlOf("books")).body(), "book");
    });
    step("fifo-topic", () -> {
      String topic = sns.createTopic(r -> r.name("payments.fifo").attributes(Map.of("FifoTopic", "true", "ContentBasedDeduplication", "true"))).topicArn();
      String url = create("ledger.fifo", Map.of("FifoQueue", "true", "Policy", ADMIT_TOPICS));
      sns.subscribe(r -> r.topicArn(topic).protocol("sqs").endpoint(QUEUE_ARN + "ledger.fifo").attributes(Map.of("RawMessageDelivery", "true")));
      List.of("a", "b", "a").forEach(body -> sns.publish(r -> r.topicArn(topic).message(body).messageGroupId("g")));
      same("order", bodies(receive(url, 20)), List.of("a", "b"));
    });
    step("list-topics", () -> {
      IntStream.range(0, 100).forEach(i -> sns.createTopic(r -> r.name("page-" + i)));
      same("topics", sns.listTopicsPaginator().topics().stream().distinct().count(), 102L);
    });
    step("missing-topic", () -> {
      sns.deleteTopic(r -> r.topicArn(events));
      thrown(NotFoundException.class, () -> sns.publish(r -> r.topicArn(events).message("x")));
    });
  }

  static void queueSteps() {
    step("purge", () -> {
      send(JOBS, "x");
      sqs.purgeQueue(r -> r.queueUrl(JOBS));
      same("left", attribute(JOBS, "ApproximateNumberOfMessages"), "0");
      thrown(PurgeQueueInProgressException.class, () -> sqs.purgeQueue(r -> r.queueUrl(JOBS)));
    });
    step("delete-queue", () -> {
      sqs.deleteQueue(r -> r.queueUrl(JOBS));
      thrown(QueueDeletedRecentlyException.class, () -> create("jobs", Map.of()));
    });
    step("missing-queue", () ->
        same("code", thrown(QueueDoesNotExistException.class, () -> send(JOBS, "x")).awsErrorDetails().errorCode(), "AWS.SimpleQueueService.NonExistentQueue"));
  }
}
