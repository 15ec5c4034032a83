import io.awspring.cloud.sns.core.SnsTemplate;
import io.awspring.cloud.sqs.annotation.SqsListener;
import io.awspring.cloud.sqs.operations.SqsTemplate;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** A Spring Cloud AWS application that knows nothing of Queues. It prints each message that it sends and receives. */
@EnableAutoConfiguration
@EnableScheduling
public class Shop {
  public record Event(String source, long number) {}

  @Autowired SqsTemplate sqs;
  @Autowired SnsTemplate sns;
  @Value("${prefix}") String prefix;
  @Value("${instance}") String instance;
  long number;

  public static void main(String[] args) {
    SpringApplication.run(Shop.class, args);
  }

  @Scheduled(fixedDelay = 500)
  void produce() {
    var direct = new Event(instance + "-sqs", ++number);
    sqs.send(prefix + "billing", direct);
    print("sent billing", direct);
    sqs.send(to -> to.queue(prefix + "ledger.fifo").payload(direct).messageGroupId(instance));
    print("sent ledger.fifo", direct);
    var published = new Event(instance + "-sns", number);
    sns.convertAndSend(prefix + "orders", published);
    print("sent billing", published);
    print("sent shipping", published);
  }

  @SqsListener("${prefix}billing")
  void bill(Event event) {
    print("received billing", event);
  }

  @SqsListener("${prefix}shipping")
  void ship(Event event) {
    print("received shipping", event);
  }

  @SqsListener("${prefix}ledger.fifo")
  void book(Event event) {
    print("received ledger.fifo", event);
  }

  static void print(String what, Event event) {
    System.out.println(what + " " + event.source() + " " + event.number());
  }
}
