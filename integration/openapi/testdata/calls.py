"""Tests the generated Python client. The arguments are the URLs of the server and of a simulated later release."""

import sys
import unittest

import openapi_client as client

api = client.DefaultApi(client.ApiClient(client.Configuration(host=sys.argv.pop(1))))
later = client.DefaultApi(client.ApiClient(client.Configuration(host=sys.argv.pop(1))))


def create(name, **settings):
    """Creates a queue, and returns the arguments that address it."""
    return "default", api.create_queue("default", client.QueueInput(name=name, **settings)).id


class Calls(unittest.TestCase):
    def test_message_round_trip(self):
        queue = create("orders")
        api.send_messages(*queue, client.Send(messages=[client.MessageInput(body="héllo", attributes={"from": "shop"})]))

        [message] = api.receive_messages(*queue).messages
        self.assertEqual((message.body, message.attributes), ("héllo", {"from": "shop"}))

        extended = api.change_visibility(client.Visibility(receipt_handle=message.receipt_handle, visibility_timeout_seconds=600))
        self.assertGreater(extended.visible_at, message.visible_at)

        api.acknowledge_messages(client.Acknowledge(receipt_handle=message.receipt_handle))
        self.assertEqual(api.get_counts(*queue).in_flight, 0)

    def test_binary_round_trip(self):
        queue = create("images")
        api.send_bytes(*queue, b"\x00\xff\x01")

        handle = api.receive_messages(*queue).messages[0].receipt_handle
        self.assertEqual(api.fetch_body(handle), b"\x00\xff\x01")
        self.assertEqual(api.fetch_body(handle, range="bytes=1-"), b"\xff\x01")

        [result] = api.acknowledge_messages_in_queue(*queue, client.Acknowledge(receipt_handles=[handle])).results
        self.assertTrue(result.ok)

    def test_dead_letter_queue(self):
        dead = create("jobs-dlq")
        queue = create("jobs", redrive=client.RedriveRule(dead_letter_queue="jobs-dlq", max_receive_count=2))

        updated = api.update_queue(*queue, queue_change=client.QueueChange(delay_seconds=5))
        self.assertEqual((updated.delay_seconds, updated.redrive.max_receive_count), (5, 2))
        self.assertEqual([source.name for source in api.list_dead_letter_sources(*dead).queues], ["jobs"])

        redrive = api.start_redrive(*dead)
        self.assertEqual(api.list_redrives(*dead).redrives[0].id, redrive.id)

    def test_tags(self):
        queue = create("tagged")
        api.tag_queue(*queue, client.Tags(tags={"a": "1", "b": "2", "c": "3"}))
        self.assertEqual(api.untag_queue(*queue, ["a", "b"]).tags, {"c": "3"})

    def test_subscription(self):
        queue = create("pushed")
        self.assertEqual(api.create_subscription(*queue, client.SubscriptionInput(endpoint="http://127.0.0.1:1/")).state, "active")
        self.assertIsNone(api.test_subscription(*queue).status)
        self.assertEqual(api.pause_subscription(*queue).state_reason, "manual")

    def test_deleted_queue_is_not_found(self):
        queue = create("deleted")
        api.delete_queue(*queue)

        with self.assertRaises(client.ApiException) as raised:
            api.get_queue(*queue)
        self.assertEqual(client.Failure.from_json(raised.exception.body).error.code, "queue_not_found")

    def test_accepts_unknown_value_and_field(self):
        self.assertEqual(later.get_queue("default", "orders").type, "new_type")

    def test_accepts_unknown_error_code(self):
        [result] = later.acknowledge_messages(client.Acknowledge(receipt_handles=["handle"])).results
        self.assertEqual(result.error.code, "new_code")

        with self.assertRaises(client.ApiException) as raised:
            later.delete_queue("default", "orders")
        self.assertEqual(client.Failure.from_json(raised.exception.body).error.code, "new_code")


unittest.main()
