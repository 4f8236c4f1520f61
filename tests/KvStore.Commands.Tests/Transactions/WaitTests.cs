namespace KvStore.Commands.Tests.Transactions;

/// <summary>WAIT where there is a peer to wait for, or time passes.</summary>
public sealed class WaitTests : IDisposable
{
    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void It_answers_when_its_time_is_up_and_only_what_follows_waits_with_it()
    {
        _store.Send("SET a 1\nWAIT 1 100\nGET a\n").ShouldBe("OK\n");
        _store.IsSuspended.ShouldBeTrue();
        _store.Session.Continuation!.IsOver.ShouldBeFalse();
        _store.Replica.Advance(TestStore.StartMs + 100);
        _store.Session.Continuation!.IsOver.ShouldBeTrue();
        _store.Resume().ShouldBe("0\n1\n");
        _store.Session.Continuation.ShouldBeNull();
    }

    [Fact]
    public void A_wall_clock_that_is_set_back_lets_nobody_wait_longer()
    {
        _store.Send("WAIT 1 100\n");
        _store.Replica.Advance(TestStore.StartMs + 60);
        _store.Replica.Advance(TestStore.StartMs - 3_600_000);
        _store.Session.Continuation!.IsOver.ShouldBeFalse();
        _store.Replica.Advance(TestStore.StartMs - 3_600_000 + 40);
        _store.Resume().ShouldBe("0\n");
    }

    [Fact]
    public void Without_an_end_it_waits_for_as_long_as_its_client_is_there()
    {
        _store.Send("WAIT 1 0\n").ShouldBe("");
        _store.Replica.Advance(TestStore.StartMs + 1_000_000_000);
        _store.Session.Continuation!.IsOver.ShouldBeFalse();
        _store.Session.IsGone = true;
        _store.Session.Continuation!.IsOver.ShouldBeTrue();
        _store.Resume().ShouldBe("0\n");
    }

    [Fact]
    public void A_client_that_has_only_ended_its_sending_gets_the_answer_that_it_asked_for()
    {
        _store.Send("WAIT 1 100\n").ShouldBe("");
        _store.Session.IsGone = true;
        _store.Session.Continuation!.IsOver.ShouldBeFalse();
        _store.Replica.Advance(TestStore.StartMs + 100);
        _store.Resume().ShouldBe("0\n");
    }

    [Fact]
    public void A_client_that_has_gone_is_not_waited_for_until_its_time_is_up()
    {
        _store.Send("WAIT 9 9000000000000000\n").ShouldBe("");
        _store.Session.Continuation!.IsOver.ShouldBeFalse();
        _store.Session.IsGone = true;
        _store.Session.Continuation!.IsOver.ShouldBeTrue();
    }

    [Theory]
    [InlineData("CLIENT UNBLOCK 3", "0\n")]
    [InlineData("CLIENT UNBLOCK 3 TIMEOUT", "0\n")]
    [InlineData("CLIENT UNBLOCK 3 ERROR", "ERR UNBLOCKED client unblocked via CLIENT UNBLOCK\n")]
    public void CLIENT_UNBLOCK_ends_it_once_as_at_its_time_or_with_an_error(string command, string answer)
    {
        _store.Send("WAIT 1 0\nPING\n").ShouldBe("");
        var other = TestStore.Connect(4);
        _store.SendAs(other, $"{command}\n{command}\n").ShouldBe("1\n0\n");
        _store.Session.Continuation!.IsOver.ShouldBeTrue();
        _store.Resume().ShouldBe(answer + "PONG\n");
        _store.SendAs(other, command + "\n").ShouldBe("0\n");
    }

    [Fact]
    public void CLIENT_UNBLOCK_finds_nothing_to_end_in_other_commands_that_wait()
    {
        _store.Send("SAVE\n").ShouldBe("");
        _store.SendAs(TestStore.Connect(4), "CLIENT UNBLOCK 3\n").ShouldBe("0\n");
        _store.Session.Continuation!.IsOver.ShouldBeFalse();
    }

    [Fact]
    public void WAITAOF_without_a_log_refuses_to_wait_for_the_own_disk()
    {
        _store.Send("SET a 1\nWAITAOF 1 0 0\n").ShouldBe(
            "OK\nERR WAITAOF cannot be used when numlocal is set but kv.durability is off.\n");
        _store.Send("WAITAOF 0 1 100\n").ShouldBe("");
        _store.Replica.Advance(TestStore.StartMs + 100);
        _store.Resume().ShouldBe("0\n0\n\n");
    }
}
