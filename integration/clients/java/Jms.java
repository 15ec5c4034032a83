import com.amazon.sqs.javamessaging.ProviderConfiguration;
import com.amazon.sqs.javamessaging.SQSConnectionFactory;
import jakarta.jms.*;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.services.sqs.SqsClient;

/** Amazon's JMS library for SQS. */
public class Jms extends Steps {
  static final Map<String, Object> PROPERTIES = Map.of(
      "aString", BODY, "aBoolean", true, "aByte", (byte) -128, "aShort", (short) 7, "anInt", 1,
      "aLong", 9007199254740993L, "aFloat", 2.5f, "aDouble", 1.0e-10);
  static final int WAIT_MILLIS = 60_000;

  static final SqsClient sqs = SqsClient.create();

  static Connection connect(SqsClient client) throws JMSException {
    var connection = new SQSConnectionFactory(new ProviderConfiguration(), client).createConnection();
    connection.start();
    return connection;
  }

  static void create(String name, Map<String, String> attributes) {
    sqs.createQueue(r -> r.queueName(name).attributesWithStrings(attributes));
  }

  static String inFlight(String queue) {
    String name = "ApproximateNumberOfMessagesNotVisible";
    return sqs.getQueueAttributes(r -> r.queueUrl(urlOf(queue)).attributeNamesWithStrings(name)).attributesAsStrings().get(name);
  }

  static String text(Message m) throws JMSException {
    return ((TextMessage) m).getText();
  }

  public static void main(String[] args) throws Exception {
    version(SQSConnectionFactory.class.getProtectionDomain().getCodeSource().getLocation().getPath().replaceAll(".*-|\\.jar", ""));
    create("jobs", Map.of("VisibilityTimeout", "120"));
    var connection = connect(sqs);
    var session = connection.createSession(false, Session.CLIENT_ACKNOWLEDGE);
    var producer = session.createProducer(session.createQueue("jobs"));
    var consumer = session.createConsumer(session.createQueue("jobs"));

    step("properties", () -> {
      var sent = session.createTextMessage(BODY);
      for (var property : PROPERTIES.entrySet()) {
        sent.setObjectProperty(property.getKey(), property.getValue());
      }
      producer.send(sent);
      var got = consumer.receive(WAIT_MILLIS);
      same("body", text(got), BODY);
      same("ID", got.getJMSMessageID(), sent.getJMSMessageID());
      for (var property : PROPERTIES.entrySet()) {
        same(property.getKey(), got.getObjectProperty(property.getKey()), property.getValue());
      }
      got.acknowledge();
      same("in flight", inFlight("jobs"), "0");
    });
    step("bytes-and-objects", () -> {
      var sent = session.createBytesMessage();
      sent.writeBytes(BYTES);
      producer.send(sent);
      var bytes = new byte[BYTES.length];
      ((BytesMessage) consumer.receive(WAIT_MILLIS)).readBytes(bytes);
      same("bytes", bytes, BYTES);
      producer.send(session.createObjectMessage(new ArrayList<>(List.of(BODY))));
      var got = (ObjectMessage) consumer.receive(WAIT_MILLIS);
      same("object", got.getObject(), List.of(BODY));
      got.acknowledge(); // and the earlier message, in one batch
      same("in flight", inFlight("jobs"), "0");
    });
    step("recover", () -> {
      producer.send(session.createTextMessage("again"));
      consumer.receive(WAIT_MILLIS);
      session.recover();
      var got = consumer.receive(WAIT_MILLIS);
      same("delivery count", got.getIntProperty("JMSXDeliveryCount"), 2);
      got.acknowledge();
    });
    step("restart", () -> {
      restartServer();
      producer.send(session.createTextMessage("after"));
      var got = consumer.receive(WAIT_MILLIS);
      same("body", text(got), "after");
      got.acknowledge();
    });
    step("fifo", () -> {
      create("orders.fifo", Map.of("FifoQueue", "true"));
      var orders = session.createQueue("orders.fifo");
      for (String body : List.of("a", "b", "a", "c")) {
        var m = session.createTextMessage(body);
        m.setStringProperty("JMSXGroupID", "g");
        m.setStringProperty("JMS_SQS_DeduplicationId", body);
        session.createProducer(orders).send(m);
      }
      var ordered = session.createConsumer(orders);
      for (String body : List.of("a", "b", "c")) {
        var got = ordered.receive(WAIT_MILLIS);
        same("message", List.of(text(got), got.getStringProperty("JMSXGroupID")), List.of(body, "g"));
        got.acknowledge();
      }
    });
    step("dead-letter", () -> {
      create("dead", Map.of());
      create("source", Map.of("RedrivePolicy", redrivePolicy("dead", 2)));
      var automatic = connection.createSession(false, Session.AUTO_ACKNOWLEDGE);
      automatic.createConsumer(automatic.createQueue("source")).setMessageListener(m -> {
        throw new RuntimeException("the listener fails");
      });
      var dead = new LinkedBlockingQueue<Message>();
      automatic.createConsumer(automatic.createQueue("dead")).setMessageListener(dead::add);
      session.createProducer(session.createQueue("source")).send(session.createTextMessage("poison"));
      same("body", text(next(dead)), "poison");
      eventually("in flight", () -> inFlight("dead"), "0");
    });
    step("missing-queue", () -> thrown(InvalidDestinationException.class, () -> session.createQueue("nothing")));
    step("throttling", () -> {
      var limited = connect(SqsClient.builder().credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("limited", "test")))
          .overrideConfiguration(c -> c.retryStrategy(s -> s.maxAttempts(20))).build()).createSession(false, Session.AUTO_ACKNOWLEDGE);
      for (int i = 0; i < 3; i++) {
        limited.createQueue("jobs");
      }
    });
    step("endpoint-token", () -> {
      var role = connect(SqsClient.builder().endpointOverride(URI.create(TOKEN_ENDPOINT))
          .credentialsProvider(StaticCredentialsProvider.create(AwsSessionCredentials.create("ASIAUNKNOWN", "secret", "session"))).build())
          .createSession(false, Session.AUTO_ACKNOWLEDGE);
      role.createProducer(role.createQueue("jobs")).send(role.createTextMessage("from a role"));
      same("body", text(consumer.receive(WAIT_MILLIS)), "from a role");
    });
    done();
  }
}
