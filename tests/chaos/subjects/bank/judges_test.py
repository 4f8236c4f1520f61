"""Shows that each judge can fail."""

import unittest

from .judges import Balance, Deposit, History, Payment, lost, overlaps, surplus, wrong_balances

FIRST, SECOND, UNANSWERED = Deposit(1, "a"), Deposit(2, "b"), Deposit(4, "c")


def storing(*stored: Deposit) -> History:
    recovered = Balance(sum(deposit.amount for deposit in stored), len(stored))
    return History({FIRST: Balance(1, 1), SECOND: Balance(3, 2), UNANSWERED: None}, list(stored), recovered)


class JudgeTests(unittest.TestCase):
    def test_an_unanswered_deposit_may_be_stored_or_not(self) -> None:
        for history in (storing(FIRST, SECOND), storing(FIRST, SECOND, UNANSWERED)):
            self.assertFalse(lost(history) or surplus(history) or wrong_balances(history))

    def test_a_lost_deposit_is_found(self) -> None:
        self.assertEqual(lost(storing(FIRST)), [SECOND])

    def test_a_repeated_or_invented_deposit_is_found(self) -> None:
        for extra in (FIRST, UNANSWERED, Deposit(8, "d")):
            self.assertEqual(surplus(storing(FIRST, SECOND, UNANSWERED, extra)), [extra])

    def test_a_changed_order_is_found(self) -> None:
        self.assertEqual(wrong_balances(storing(SECOND, FIRST)), [Balance(3, 2), Balance(1, 1)])

    def test_a_stale_recovery_is_found(self) -> None:
        self.assertEqual(wrong_balances(storing(FIRST, SECOND)._replace(recovered=Balance(1, 1))), [Balance(1, 1)])

    def test_a_singleton_may_return_to_a_host_only_as_a_new_instance(self) -> None:
        handover = [Payment(1, 1, "a"), Payment(2, 1, "a"), Payment(3, 2, "b")]
        self.assertFalse(overlaps([Payment(4, 1, "c"), *handover]))
        self.assertEqual(overlaps([Payment(4, 1, "a"), *handover]), [Payment(4, 1, "a")])
