"""A node of the previous release and one of today share one order and one certificate."""

from acme_scene import APP, WWW, AcmeTest
from harness.process import wait_until
from previous import needs_previous, previous_program


@needs_previous
class Acme(AcmeTest):
    def test_each_certificate_takes_one_order_whichever_node_makes_it(self):
        cluster = self.prepare("ab")
        old, new = cluster.nodes
        old.process.argv[0] = str(previous_program())
        authority = self.start_mock()
        cluster.start()
        self.wait_served(cluster.nodes, 1)
        self.assertEqual(self.kith(new, "certificates", "renew", "front").returncode, 0)
        self.wait_served(cluster.nodes, 2)
        self.assertEqual(self.kith(old, "roots", "replace", "--now").returncode, 0)
        self.wait_served(cluster.nodes, 3)

        # The release orders with the account from after the leak.
        self.change([old], domains=[APP, WWW])
        self.wait_served([old], 4)
        self.change([new])
        self.wait_served(cluster.nodes, 4)
        wait_until(lambda: self.listed(new)["served"]["window_start"], 60, "a turn of today's node")
        self.assertEqual((self.listed(new)["state"], authority.orders()), ("valid", 4))
        accounts = [order.account for order in authority.placed]
        self.assertTrue(accounts[0] == accounts[1] != accounts[2] == accounts[3])
