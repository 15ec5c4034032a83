import com.amazonaws.ClientConfiguration;
import com.amazonaws.auth.AWSStaticCredentialsProvider;
import com.amazonaws.auth.BasicAWSCredentials;
import com.amazonaws.auth.BasicSessionCredentials;
import com.amazonaws.client.builder.AwsClientBuilder.EndpointConfiguration;
import com.amazonaws.http.timers.client.ClientExecutionTimeoutException;
import com.amazonaws.retry.RetryUtils;
import com.amazonaws.services.sqs.AmazonSQSAsync;
import com.amazonaws.services.sqs.AmazonSQSAsyncClientBuilder;
import com.amazonaws.services.sqs.buffered.AmazonSQSBufferedAsyncClient;
import com.amazonaws.services.sqs.buffered.QueueBufferConfig;
import com.amazonaws.services.sqs.model.*;
import com.amazonaws.util.VersionInfoUtils;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** The AWS SDK for Java 1, in either protocol. The SDK itself verifies the digests of bodies and attributes. */
public class Sdk1 extends Steps {
  static final String JOBS = urlOf("jobs");
  static final Map<String, MessageAttributeValue> ATTRIBUTES = Map.of(
      "text", new MessageAttributeValue().withDataType("String").withStringValue(BODY),
      "number", new MessageAttributeValue().withDataType("Number").withStringValue("1.50"),
      "price", new MessageAttributeValue().withDataType("Number.price").withStringValue("-7e3"),
      "icon.png", new MessageAttributeValue().withDataType("Binary.png").withBinaryValue(ByteBuffer.wrap(BYTES)));

  static final AmazonSQSAsync sqs = builder(ENDPOINT).build();
  static Message message;

  public static void main(String[] args) {
    version(VersionInfoUtils.getVersion());
    messageSteps();
    deploymentSteps();
    step("automatic-batching", Sdk1::automaticBatching);
    queueSteps();
    done();
  }

  static AmazonSQSAsyncClientBuilder builder(String endpoint) {
    return AmazonSQSAsyncClientBuilder.standard().withEndpointConfiguration(new EndpointConfiguration(endpoint, "us-east-1"));
  }

  static String create(String name, Map<String, String> attributes) {
    return sqs.createQueue(new CreateQueueRequest(name).withAttributes(attributes)).getQueueUrl();
  }

  static String attribute(String url, String name) {
    return sqs.getQueueAttributes(url, List.of(name)).getAttributes().get(name);
  }

  static List<Message> receive(String url, int waitSeconds) {
    return sqs.receiveMessage(new ReceiveMessageRequest(url).withWaitTimeSeconds(waitSeconds).withMaxNumberOfMessages(10)
        .withMessageAttributeNames("All").withAttributeNames("All")).getMessages();
  }

  static Message receiveOne(String url) {
    var messages = receive(url, 20);
    same("messages", messages.size(), 1);
    return messages.get(0);
  }

  static void delete(Message m) {
    sqs.deleteMessage(JOBS, m.getReceiptHandle());
  }

  static void messageSteps() {
    step("create", () -> {
      same("url", create("jobs", Map.of("VisibilityTimeout", "120")), JOBS);
      sqs.setQueueAttributes(JOBS, Map.of("MessageRetentionPeriod", "3600"));
      same("changed", attribute(JOBS, "MessageRetentionPeriod"), "3600");
      thrown(QueueNameExistsException.class, () -> create("jobs", Map.of("VisibilityTimeout", "1")));
      thrown(InvalidAttributeNameException.class, () -> attribute(JOBS, "Nonsense"));
    });
    step("find", () -> {
      same("url", sqs.getQueueUrl("jobs").getQueueUrl(), JOBS);
      same("list", sqs.listQueues("jo").getQueueUrls(), List.of(JOBS));
      same("a name instead of the URL", attribute("jobs", "QueueArn"), QUEUE_ARN + "jobs");
    });
    step("tags", () -> {
      sqs.tagQueue(JOBS, Map.of("team", "a+b = c@d", "x", "1"));
      sqs.untagQueue(JOBS, List.of("x"));
      same("tags", sqs.listQueueTags(JOBS).getTags(), Map.of("team", "a+b = c@d"));
    });
    step("send", () -> {
      sqs.sendMessage(new SendMessageRequest(JOBS, BODY).withMessageAttributes(ATTRIBUTES));
      thrown(InvalidMessageContentsException.class, () -> sqs.sendMessage(JOBS, "\0"));
    });
    step("receive", () -> {
      message = receiveOne(JOBS);
      same("body", message.getBody(), BODY);
      same("text", message.getMessageAttributes().get("text").getStringValue(), BODY);
      same("bytes", message.getMessageAttributes().get("icon.png").getBinaryValue(), ByteBuffer.wrap(BYTES));
    });
    step("visibility", () -> {
      sqs.changeMessageVisibility(JOBS, message.getReceiptHandle(), 0);
      message = receiveOne(JOBS);
      same("receive count", message.getAttributes().get("ApproximateReceiveCount"), "2");
      var out = sqs.changeMessageVisibilityBatch(JOBS, List.of(
          new ChangeMessageVisibilityBatchRequestEntry("good", message.getReceiptHandle()).withVisibilityTimeout(600),
          new ChangeMessageVisibilityBatchRequestEntry("bad", "nonsense").withVisibilityTimeout(600)));
      same("extended", out.getSuccessful().get(0).getId(), "good");
      same("failed", out.getFailed().get(0).getCode(), "ReceiptHandleIsInvalid");
    });
    step("delete", () -> {
      delete(message);
      same("in flight", attribute(JOBS, "ApproximateNumberOfMessagesNotVisible"), "0");
      thrown(ReceiptHandleIsInvalidException.class, () -> sqs.deleteMessage(JOBS, "nonsense"));
    });
    step("batch", () -> {
      var second = new SendMessageBatchRequestEntry("b", "second");
      var out = sqs.sendMessageBatch(JOBS, List.of(
          new SendMessageBatchRequestEntry("a", BODY).withMessageAttributes(ATTRIBUTES), new SendMessageBatchRequestEntry("late", "x").withDelaySeconds(901), second));
      same("failed", out.getFailed().stream().map(e -> e.getId() + " " + e.getCode() + " " + e.getSenderFault()).toList(), List.of("late InvalidParameterValue true"));
      var got = receive(JOBS, 20);
      same("bodies", Set.copyOf(got.stream().map(Message::getBody).toList()), Set.of(BODY, "second"));
      var entries = got.stream().map(m -> new DeleteMessageBatchRequestEntry(m.getMessageId(), m.getReceiptHandle())).toList();
      same("deleted", sqs.deleteMessageBatch(JOBS, entries).getSuccessful().size(), 2);
      thrown(BatchEntryIdsNotDistinctException.class, () -> sqs.sendMessageBatch(JOBS, List.of(second, second)));
    });
    step("long-poll", () -> {
      CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS).execute(() -> sqs.sendMessage(JOBS, "wake up"));
      delete(receiveOne(JOBS));
    });
    step("cut-off", () -> {
      var poll = new ReceiveMessageRequest(JOBS).withWaitTimeSeconds(20);
      poll.setSdkClientExecutionTimeout(1000);
      thrown(ClientExecutionTimeoutException.class, () -> sqs.receiveMessage(poll));
      attribute(JOBS, "QueueArn"); // a busy server sees the cut no later than this
      sqs.sendMessage(JOBS, "next");
      message = receiveOne(JOBS);
      same("receive count", message.getAttributes().get("ApproximateReceiveCount"), "1");
      delete(message);
    });
    step("fifo", () -> {
      String url = create("orders.fifo", Map.of("FifoQueue", "true", "ContentBasedDeduplication", "true"));
      List.of("a", "b", "a", "c").forEach(body -> sqs.sendMessage(new SendMessageRequest(url, body).withMessageGroupId("g")));
      same("order", receive(url, 20).stream().map(Message::getBody).toList(), List.of("a", "b", "c"));
    });
    step("dead-letter", () -> {
      String dead = create("dead", Map.of());
      String source = create("source", Map.of("RedrivePolicy", redrivePolicy("dead", 1)));
      same("sources", sqs.listDeadLetterSourceQueues(new ListDeadLetterSourceQueuesRequest(dead)).getQueueUrls(), List.of(source));
      sqs.sendMessage(new SendMessageRequest(source, "poison").withMessageAttributes(ATTRIBUTES));
      sqs.changeMessageVisibility(source, receiveOne(source).getReceiptHandle(), 0);
      same("second receive", receive(source, 0), List.of());
      message = receiveOne(dead);
      same("attributes", message.getMessageAttributes().keySet(), ATTRIBUTES.keySet());
      sqs.changeMessageVisibility(dead, message.getReceiptHandle(), 0);
    });
    step("move-task", () -> {
      sqs.startMessageMoveTask(new StartMessageMoveTaskRequest().withSourceArn(QUEUE_ARN + "dead"));
      same("body", receiveOne(urlOf("source")).getBody(), "poison");
      var tasks = sqs.listMessageMoveTasks(new ListMessageMoveTasksRequest().withSourceArn(QUEUE_ARN + "dead")).getResults();
      same("source", tasks.get(0).getSourceArn(), QUEUE_ARN + "dead");
    });
  }

  static void deploymentSteps() {
    step("throttling", () -> {
      var limited = builder(ENDPOINT).withCredentials(new AWSStaticCredentialsProvider(new BasicAWSCredentials("limited", "test")))
          .withClientConfiguration(new ClientConfiguration().withMaxErrorRetry(0)).build();
      var e = thrown(AmazonSQSException.class, () -> IntStream.range(0, 50).forEach(i -> limited.getQueueUrl("jobs")));
      same("the SDK would retry it", RetryUtils.isThrottlingException(e), true);
    });
    step("restart", () -> {
      sqs.sendMessage(JOBS, "before");
      message = receiveOne(JOBS);
      restartServer();
      delete(message);
      same("in flight", attribute(JOBS, "ApproximateNumberOfMessagesNotVisible"), "0");
    });
    step("endpoint-token", () -> {
      var role = builder(TOKEN_ENDPOINT).withCredentials(new AWSStaticCredentialsProvider(new BasicSessionCredentials("ASIAUNKNOWN", "secret", "session"))).build();
      // Given a queue's URL, this SDK would replace its endpoint with the URL's host, and so drop the token.
      role.sendMessage("jobs", "from a role");
      delete(receiveOne(JOBS));
    });
  }

  static void automaticBatching() throws Exception {
    // A queue of its own, because the client keeps fetching ahead.
    String url = create("buffered", Map.of("VisibilityTimeout", "120"));
    var buffered = new AmazonSQSBufferedAsyncClient(builder(ENDPOINT).build(), new QueueBufferConfig().withLongPollWaitTimeoutSeconds(1));
    for (var sent : IntStream.range(0, 25).mapToObj(i -> buffered.sendMessageAsync(new SendMessageRequest(url, BODY + i))).toList()) {
      sent.get();
    }
    var got = new HashMap<String, Message>();
    eventually("messages", () -> {
      buffered.receiveMessage(new ReceiveMessageRequest(url).withMaxNumberOfMessages(10)).getMessages().forEach(m -> got.put(m.getBody(), m));
      return got.size();
    }, 25);
    for (var deleted : got.values().stream().map(m -> buffered.deleteMessageAsync(new DeleteMessageRequest(url, m.getReceiptHandle()))).toList()) {
      deleted.get();
    }
    same("in flight", attribute(url, "ApproximateNumberOfMessagesNotVisible"), "0");
  }

  static void queueSteps() {
    step("purge", () -> {
      sqs.sendMessage(JOBS, "x");
      sqs.purgeQueue(new PurgeQueueRequest(JOBS));
      same("left", attribute(JOBS, "ApproximateNumberOfMessages"), "0");
      thrown(PurgeQueueInProgressException.class, () -> sqs.purgeQueue(new PurgeQueueRequest(JOBS)));
    });
    step("delete-queue", () -> {
      sqs.deleteQueue(JOBS);
      thrown(QueueDeletedRecentlyException.class, () -> create("jobs", Map.of()));
    });
    step("missing-queue", () ->
        same("code", thrown(QueueDoesNotExistException.class, () -> sqs.sendMessage(JOBS, "x")).getErrorCode(), "AWS.SimpleQueueService.NonExistentQueue"));
  }
}
