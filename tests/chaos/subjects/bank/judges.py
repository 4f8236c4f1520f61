"""The safety checks of the bank. Each returns the violations that it finds."""

import collections
import itertools
from collections.abc import Iterable
from typing import NamedTuple


class Deposit(NamedTuple):
    amount: int
    reference: str


class Balance(NamedTuple):
    total: int
    deposits: int


class History(NamedTuple):
    """One account. Each deposit is sent once; one without a reply may be stored or not."""

    replies: dict[Deposit, Balance | None]
    stored: list[Deposit]
    recovered: Balance


class Payment(NamedTuple):
    """A piece of work by one instance of the singleton. All processes read the same clock."""

    time_ms: int
    host: int
    instance: str


def lost(history: History) -> list[Deposit]:
    stored = set(history.stored)
    return [deposit for deposit, reply in history.replies.items() if reply and deposit not in stored]


def surplus(history: History) -> list[Deposit]:
    return list(collections.Counter(history.stored) - collections.Counter(history.replies.keys()))


def wrong_balances(history: History) -> list[Balance]:
    """A reply must be the sum of the journal up to its deposit, so this also finds a changed order."""
    wrong, balance = [], Balance(0, 0)
    for deposit in history.stored:
        balance = Balance(balance.total + deposit.amount, balance.deposits + 1)
        if (reply := history.replies.get(deposit)) and reply != balance:
            wrong.append(reply)
    return wrong if history.recovered == balance else [*wrong, history.recovered]


def overlaps(payments: Iterable[Payment]) -> list[Payment]:
    """The payments with which an instance continued after another one had worked."""
    turns = [next(turn) for _, turn in itertools.groupby(sorted(payments), lambda payment: payment.instance)]
    return [turn for index, turn in enumerate(turns) if any(turn.instance == old.instance for old in turns[:index])]
