//! The AWS SDK for Rust. It prints one line per step, in the form that the runner reads.

use std::{env, error::Error, fmt::Debug, io, time::Duration};

use aws_sdk_sqs::config::{Credentials, Region, retry::RetryConfig};
use aws_sdk_sqs::primitives::Blob;
use aws_sdk_sqs::types::{
    DeleteMessageBatchRequestEntry, Message, MessageAttributeValue, MessageSystemAttributeName, QueueAttributeName, SendMessageBatchRequestEntry,
};
use aws_sdk_sqs::{Client, Config};

type Outcome<T = ()> = Result<T, Box<dyn Error>>;

fn same<T: PartialEq + Debug>(what: &str, got: T, want: T) -> Outcome {
    if got == want { Ok(()) } else { Err(format!("{what}: got {got:?}, want {want:?}").into()) }
}

async fn step(name: &str, work: impl Future<Output = Outcome>) {
    match work.await {
        Ok(()) => println!("ok {name}"),
        Err(why) => println!("not ok {name}: {why:?}"),
    }
}

fn connect(endpoint: &str, key: &str, retries: RetryConfig) -> Client {
    let config = Config::builder()
        .http_client(aws_smithy_http_client::Builder::new().build_http())
        .endpoint_url(endpoint)
        .region(Region::new("us-east-1"))
        .credentials_provider(Credentials::new(key, "test", None, None, "script"))
        .retry_config(retries);
    Client::from_conf(config.build())
}

struct Queue<'a> {
    sqs: &'a Client,
    url: String,
}

impl Queue<'_> {
    async fn send(&self, body: &str) -> Outcome {
        self.sqs.send_message().queue_url(&self.url).message_body(body).send().await?;
        Ok(())
    }

    async fn receive(&self, wait_seconds: i32) -> Outcome<Vec<Message>> {
        let request = self.sqs.receive_message().queue_url(&self.url).wait_time_seconds(wait_seconds).max_number_of_messages(10);
        let out = request.message_attribute_names("All").message_system_attribute_names(MessageSystemAttributeName::All).send().await?;
        Ok(out.messages.unwrap_or_default())
    }

    async fn receive_one(&self) -> Outcome<Message> {
        Ok(self.receive(20).await?.pop().ok_or("no message")?)
    }

    /// Receives and deletes a message, which must have this body.
    async fn take(&self, body: &str) -> Outcome<Message> {
        let message = self.receive_one().await?;
        same("body", message.body(), Some(body))?;
        self.sqs.delete_message().queue_url(&self.url).set_receipt_handle(message.receipt_handle.clone()).send().await?;
        Ok(message)
    }

    async fn change_visibility(&self, message: &Message, seconds: i32) -> Outcome {
        let request = self.sqs.change_message_visibility().queue_url(&self.url).visibility_timeout(seconds);
        request.set_receipt_handle(message.receipt_handle.clone()).send().await?;
        Ok(())
    }
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> Outcome {
    println!("version {}", aws_sdk_sqs::meta::PKG_VERSION);
    let (endpoint, body) = (env::var("QUEUES_ENDPOINT")?, env::var("QUEUES_BODY")?);
    let sqs = &connect(&endpoint, "test", RetryConfig::standard());
    let queue = |name| Queue { sqs, url: format!("{endpoint}/000000000000/{name}") };
    let jobs = queue("jobs");
    let bytes = MessageAttributeValue::builder().data_type("Binary.png").binary_value(Blob::new([0, 255])).build()?;

    step("send", async {
        sqs.create_queue().queue_name("jobs").send().await?;
        let out = sqs.send_message().queue_url(&jobs.url).message_body(&body).message_attributes("icon", bytes.clone()).send().await?;
        same("digest of the attributes", out.md5_of_message_attributes(), Some("85507a25e2fcb6e132082a15bad1c249"))
    })
    .await;
    step("visibility", async {
        let message = jobs.receive_one().await?;
        jobs.change_visibility(&message, 600).await?;
        jobs.change_visibility(&message, 0).await
    })
    .await;
    step("receive", async {
        let message = jobs.take(&body).await?;
        same("attribute", message.message_attributes().and_then(|all| all.get("icon")), Some(&bytes))?;
        same("receive count", message.attributes().ok_or("no attributes")?[&MessageSystemAttributeName::ApproximateReceiveCount].as_str(), "2")
    })
    .await;
    step("batch", async {
        let entry = |id, delay| SendMessageBatchRequestEntry::builder().id(id).message_body(id).delay_seconds(delay).build();
        let out = sqs.send_message_batch().queue_url(&jobs.url).entries(entry("a", 0)?).entries(entry("late", 901)?).send().await?;
        same("failed", out.failed().iter().map(|e| (e.id(), e.code())).collect(), vec![("late", "InvalidParameterValue")])?;
        let entry = DeleteMessageBatchRequestEntry::builder().id("a").set_receipt_handle(jobs.receive_one().await?.receipt_handle).build()?;
        sqs.delete_message_batch().queue_url(&jobs.url).entries(entry).send().await?;
        let name = QueueAttributeName::ApproximateNumberOfMessagesNotVisible;
        let out = sqs.get_queue_attributes().queue_url(&jobs.url).attribute_names(name.clone()).send().await?;
        same("in flight", out.attributes().ok_or("no attributes")?[&name].as_str(), "0")
    })
    .await;
    step("long-poll", async {
        let send_later = async {
            tokio::time::sleep(Duration::from_millis(500)).await;
            jobs.send("wake up").await
        };
        tokio::try_join!(jobs.take("wake up"), send_later).map(drop)
    })
    .await;
    step("dead-letter", async {
        let policy = r#"{"deadLetterTargetArn": "arn:aws:sqs:us-east-1:000000000000:dead", "maxReceiveCount": 1}"#;
        sqs.create_queue().queue_name("dead").send().await?;
        sqs.create_queue().queue_name("source").attributes(QueueAttributeName::RedrivePolicy, policy).send().await?;
        let source = queue("source");
        source.send("poison").await?;
        source.change_visibility(&source.receive_one().await?, 0).await?;
        same("second receive", source.receive(0).await?.len(), 0)?;
        queue("dead").take("poison").await.map(drop)
    })
    .await;
    step("typed-errors", async {
        let missing = sqs.get_queue_url().queue_name("nothing").send().await.err().ok_or("the queue was found")?.into_service_error();
        same("QueueDoesNotExist", missing.is_queue_does_not_exist(), true)?;
        let invalid = sqs.delete_message().queue_url(&jobs.url).receipt_handle("nonsense").send().await.err().ok_or("the handle was accepted")?;
        same("ReceiptHandleIsInvalid", invalid.into_service_error().is_receipt_handle_is_invalid(), true)
    })
    .await;
    step("throttling", async {
        let limited = connect(&endpoint, "limited", RetryConfig::disabled());
        for _ in 0..50 {
            if let Err(why) = limited.get_queue_url().queue_name("jobs").send().await {
                return same("RequestThrottled", why.into_service_error().is_request_throttled(), true);
            }
        }
        Err("no request was throttled".into())
    })
    .await;
    step("restart", async {
        jobs.send("before").await?;
        println!("restart");
        same("the runner's answer", io::stdin().lines().next().transpose()?.as_deref(), Some("restarted"))?;
        jobs.take("before").await.map(drop)
    })
    .await;
    step("endpoint-token", async {
        let role = connect(&env::var("QUEUES_TOKEN_ENDPOINT")?, "ASIAUNKNOWN", RetryConfig::standard());
        let url = role.get_queue_url().queue_name("jobs").send().await?.queue_url.ok_or("no URL")?;
        Queue { sqs: &role, url }.send("from a role").await?;
        jobs.take("from a role").await.map(drop)
    })
    .await;
    println!("done");
    Ok(())
}
