<?php
// A Messenger worker for the DSNs of the frameworks guide, with the listeners that Symfony's
// framework bundle adds for retries and for a failure transport. With the argument "send", it
// instead sends the orders in its input.

error_reporting(E_ALL & ~E_DEPRECATED & ~E_USER_DEPRECATED);
require 'Symfony/Component/Messenger/Bridge/AmazonSqs/autoload.php';
require 'Symfony/Component/HttpClient/autoload.php';
require 'Symfony/Component/EventDispatcher/autoload.php';

use Symfony\Component\EventDispatcher\EventDispatcher;
use Symfony\Component\Messenger;
use Symfony\Component\Messenger\Bridge\AmazonSqs\Transport\AmazonSqsTransportFactory;

class Order
{
    public function __construct(public int $id)
    {
    }
}

// Only returns the same service for every name.
class Only implements Psr\Container\ContainerInterface
{
    public function __construct(private object $service)
    {
    }

    public function get(string $id): object
    {
        return $this->service;
    }

    public function has(string $id): bool
    {
        return true;
    }
}

function transport(string $variable): Messenger\Transport\TransportInterface
{
    return (new AmazonSqsTransportFactory())->createTransport(getenv($variable), [], new Messenger\Transport\Serialization\PhpSerializer());
}

function charge(Order $order): void
{
    while (file_exists('paused')) { // see outage.go
        usleep(100_000);
    }
    if (0 === $order->id) {
        throw new Exception('no such order');
    }
    echo "charged $order->id\n";
}

$jobs = transport('MESSENGER_TRANSPORT_DSN');
if ('send' === ($argv[1] ?? '')) {
    foreach (file('php://stdin') as $id) {
        $jobs->send(new Messenger\Envelope(new Order((int) $id)));
    }
    exit;
}

$events = new EventDispatcher();
$events->addSubscriber(new Messenger\EventListener\SendFailedMessageForRetryListener(new Only($jobs), new Only(new Messenger\Retry\MultiplierRetryStrategy())));
$events->addSubscriber(new Messenger\EventListener\SendFailedMessageToFailureTransportListener(new Only(transport('MESSENGER_FAILED_DSN'))));
$handlers = new Messenger\Handler\HandlersLocator([Order::class => ['charge']]);
$bus = new Messenger\MessageBus([new Messenger\Middleware\HandleMessageMiddleware($handlers)]);
(new Messenger\Worker(['jobs' => $jobs], $bus, $events))->run();
