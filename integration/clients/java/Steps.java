import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;

/** What every Java client shares: one line per step, in the form that the runner reads, and assertions. */
abstract class Steps {
  static final String ENDPOINT = System.getenv("QUEUES_ENDPOINT");
  static final String TOKEN_ENDPOINT = System.getenv("QUEUES_TOKEN_ENDPOINT");
  static final String BODY = System.getenv("QUEUES_BODY");
  static final String QUEUE_ARN = "arn:aws:sqs:us-east-1:000000000000:";
  static final String TOPIC_ARN = "arn:aws:sns:us-east-1:000000000000:";
  /** A queue policy that lets the account's topics send. */
  static final String ADMIT_TOPICS = """
      {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": {"Service": "sns.amazonaws.com"},
       "Action": "sqs:SendMessage", "Resource": "*", "Condition": {"ArnLike": {"aws:SourceArn": "%s*"}}}]}""".formatted(TOPIC_ARN);
  static final byte[] BYTES = {0, 1, 13, 127, -128, -1};

  private static final int WAIT_SECONDS = 60;
  private static boolean failed;

  interface Action {
    void run() throws Exception;
  }

  static void version(String text) {
    System.out.println("version " + text);
  }

  /** Runs one step. What it throws is its failure, and the next step still runs. */
  static void step(String name, Action action) {
    try {
      action.run();
      System.out.println("ok " + name);
    } catch (Exception | AssertionError e) {
      failed = true;
      System.out.println("not ok " + name + ": " + e.toString().replaceAll("\\s+", " "));
      e.printStackTrace();
    }
  }

  static void done() {
    System.out.println("done");
    System.exit(failed ? 1 : 0);
  }

  /** Returns when the runner has restarted the server. */
  static void restartServer() throws IOException {
    System.out.println("restart");
    same("the runner's answer", new BufferedReader(new InputStreamReader(System.in)).readLine(), "restarted");
  }

  static void same(String what, Object got, Object want) {
    if (!Objects.deepEquals(got, want)) {
      throw new AssertionError(what + ": got " + got + ", want " + want);
    }
  }

  /** Returns the exception that an action must throw. */
  static <E extends Exception> E thrown(Class<E> type, Action action) throws Exception {
    try {
      action.run();
    } catch (Exception e) {
      if (type.isInstance(e)) {
        return type.cast(e);
      }
      throw e;
    }
    throw new AssertionError("no " + type.getSimpleName() + " was thrown");
  }

  /** Waits for the next value that a listener has recorded. */
  static <T> T next(BlockingQueue<T> recorded) throws InterruptedException {
    return Objects.requireNonNull(recorded.poll(WAIT_SECONDS, TimeUnit.SECONDS), "the listener got no message");
  }

  /** Waits for the effect of a call that a library makes in the background. */
  static void eventually(String what, Callable<Object> get, Object want) throws Exception {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(WAIT_SECONDS);
    while (!want.equals(get.call()) && System.nanoTime() < end) {
      Thread.sleep(100);
    }
    same(what, get.call(), want);
  }

  static String urlOf(String queue) {
    return ENDPOINT + "/000000000000/" + queue;
  }

  static String redrivePolicy(String deadLetterQueue, int maxReceiveCount) {
    return "{\"deadLetterTargetArn\":\"" + QUEUE_ARN + deadLetterQueue + "\",\"maxReceiveCount\":" + maxReceiveCount + "}";
  }
}
