using KvStore.Protocol.Resp;
using KvStore.Serving.Dispatch;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Commands.Tests.Connection;

/// <summary>What CLIENT does to this connection and to others.</summary>
public sealed class ClientTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void REPLY_OFF_silences_everything_until_ON_is_answered() =>
        _store.Send("PING 1\nCLIENT REPLY OFF\nPING 2\nGET\nCLIENT REPLY SKIP\nSET k v\nCLIENT REPLY ON\nGET k\n")
            .ShouldBe("1\nOK\nv\n");

    [Fact]
    public void REPLY_SKIP_silences_itself_and_the_next_command()
    {
        _store.Send("CLIENT REPLY SKIP\nPING 1\nPING 2\n").ShouldBe("2\n");
        _store.Send("CLIENT REPLY SKIP\nCLIENT REPLY SKIP\nPING 1\nPING 2\n").ShouldBe("2\n");
        _store.Send("CLIENT REPLY SKIP\nCLIENT REPLY ON\nPING 1\n").ShouldBe("OK\n1\n");
        _store.Send("CLIENT REPLY SKIP\nnonsense\nPING 1\n").ShouldBe("1\n");
    }

    [Theory]
    [InlineData("CLIENT REPLY OFF")]
    [InlineData("CLIENT REPLY SKIP")]
    public void REPLY_keeps_back_no_answer_about_subscriptions(string silence)
    {
        _store.Resp("HELLO", "3");
        _store.Send($"{silence}\nSUBSCRIBE a b\n").ShouldBe("subscribe a 1\nsubscribe b 2\n");
        _store.Send($"{silence}\nUNSUBSCRIBE\n").ShouldBe("unsubscribe a 1\nunsubscribe b 0\n");
        _store.Send($"{silence}\nPUNSUBSCRIBE\n").ShouldBe("punsubscribe (nil) 0\n");
        _store.Send($"{silence}\nSSUBSCRIBE\nCLIENT REPLY ON\n").ShouldBe("OK\n", "an error is a reply");
    }

    [Fact]
    public void RESET_sets_back_all_that_a_client_has_chosen()
    {
        _store.Resp("HELLO", "3", "SETNAME", "me").ShouldStartWith("%7\r\n");
        _store.Send("CLIENT NO-EVICT ON\nCLIENT REPLY OFF\nPING\nRESET\nCLIENT GETNAME\n")
            .ShouldBe("OK\nRESET\n(nil)\n");
        _store.Resp("GET", "nope").ShouldBe("$-1\r\n");
        _store.Send("CLIENT INFO\n").ShouldContain(" flags=N ");
    }

    [Theory]
    [InlineData("CLIENT KILL 10.0.0.9:5001", "OK")]
    [InlineData("CLIENT KILL ID 4", "1")]
    [InlineData("CLIENT KILL ADDR 10.0.0.9:5001", "1")]
    [InlineData("CLIENT KILL LADDR 10.0.0.1:6100", "1")]
    [InlineData("CLIENT KILL TYPE normal USER default", "1")]
    [InlineData("CLIENT KILL ID 4 ADDR 10.0.0.9:5002", "0")]
    [InlineData("CLIENT KILL TYPE pubsub", "0")]
    public void KILL_closes_the_other_connections_for_which_all_filters_hold(string command, string answer)
    {
        var other = Other(4);
        _store.Send(command + "\nPING\n").ShouldBe(answer + "\nPONG\n");
        _store.ServerInfo.Disconnected.ShouldBe(answer == "0" ? [] : [other]);
        _store.IsClosed.ShouldBeFalse();
    }

    [Fact]
    public void KILL_with_MAXAGE_spares_younger_connections()
    {
        _store.Replica.Advance(Other(4).ConnectedAtMs + 100_000);

        _store.Send("CLIENT KILL MAXAGE 101\nCLIENT KILL MAXAGE 100\nCLIENT KILL MAXAGE 0\n")
            .ShouldBe("0\n1\nERR maxage should be greater than 0\n");
    }

    [Fact]
    public void KILL_of_oneself_is_answered_first()
    {
        Other(4);
        _store.Send("CLIENT KILL SKIPME no\nPING\n").ShouldBe("2\n");
        _store.IsClosed.ShouldBeTrue();
    }

    [Fact]
    public void What_a_killed_client_has_sent_and_the_store_not_begun_is_not_executed()
    {
        var other = Other(4);
        _store.Send("CLIENT KILL ID 4\n");
        var batch = new CommandBatch(_store.Limits);
        new RequestParser(_store.Limits, StoreCommands.Table).Parse("SET a 1\n"u8.ToArray(), batch);
        _store.Dispatcher.Run(batch, other).ShouldBe(BatchStatus.Close);
        batch.Output.Length.ShouldBe(0);
        _store.Send("GET a\n").ShouldBe("(nil)\n");
    }

    [Fact]
    public void PAUSE_for_writes_holds_them_and_answers_reads_until_it_is_over()
    {
        _store.Send("CLIENT PAUSE 1000 WRITE\nGET a\n").ShouldBe("OK\n(nil)\n");
        _store.Send("GET a\nSET a 1\nGET a\n").ShouldBe("(nil)\n");
        _store.Time.Advance(TimeSpan.FromMilliseconds(999));
        _store.Resume().ShouldBeEmpty();
        _store.SendAs(Other(4), "INFO clients\n").ShouldContain("\nblocked_clients:1\n");
        _store.Time.Advance(TimeSpan.FromMilliseconds(1));
        _store.Resume().ShouldBe("OK\n1\n");
        _store.Send("INFO commandstats\n").ShouldContain("\ncmdstat_set:calls=1,");
    }

    [Fact]
    public void PAUSE_for_writes_holds_a_transaction_that_writes_and_no_other()
    {
        _store.Send("CLIENT PAUSE 1000 WRITE\nEXEC\nMULTI\nGET a\nEXEC\n")
            .ShouldBe("OK\nERR EXEC without MULTI\nOK\nQUEUED\n(nil)\n\n");
        _store.Send("MULTI\nGET a\nINCR a\nEXEC\n").ShouldBe("OK\nQUEUED\nQUEUED\n");
        _store.Time.Advance(TimeSpan.FromSeconds(1));
        _store.Resume().ShouldBe("(nil)\n1\n\n");
    }

    [Theory]
    [InlineData("PUBLISH c m")]
    [InlineData("SPUBLISH c m")]
    [InlineData("PFCOUNT h")]
    [InlineData("MULTI\nPUBLISH c m\nEXEC")]
    public void PAUSE_for_writes_holds_what_Redis_would_replicate(string commands)
    {
        _store.Send($"CLIENT PAUSE 1000 WRITE\n{commands}\n").ShouldNotContain("0");
        _store.Time.Advance(TimeSpan.FromSeconds(1));
        _store.Resume().ShouldStartWith("0\n");
    }

    [Fact]
    public void A_batch_that_returns_after_the_pause_has_ended_is_not_parked()
    {
        _store.Send("CLIENT PAUSE 1000 WRITE\nSET a 1\n");
        CommandDispatcher.Hold(_store.Batch, _store.Session).ShouldBe(BatchStatus.Suspended);

        _store.Time.Advance(TimeSpan.FromSeconds(1));

        CommandDispatcher.Hold(_store.Batch, _store.Session).ShouldBeNull();
    }

    [Fact]
    public void PAUSE_does_not_keep_the_connections_of_clients_that_have_gone()
    {
        _store.Send("CLIENT PAUSE 1000000 WRITE\nSET a 1\n").ShouldBe("OK\n");
        _store.MayResume().ShouldBeFalse();
        _store.Session.IsGone = true;
        _store.MayResume().ShouldBeTrue();
        _store.Resume().ShouldBeEmpty();
        _store.IsClosed.ShouldBeTrue();
        _store.SendAs(Other(4), "GET a\n").ShouldBe("(nil)\n");
    }

    [Fact]
    public void LIST_looks_through_the_connections_once_however_many_are_asked_for()
    {
        Other(4);
        var looks = _store.ServerInfo.ClientLooks;
        var list = _store.Send("CLIENT LIST ID 4 3 4 5 4\n");
        list.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static l => l[..4]).ShouldBe(
            ["id=4", "id=3", "id=4", "id=4"]);
        _store.ServerInfo.ClientLooks.ShouldBe(looks + 1);
    }

    [Fact]
    public void PAUSE_of_all_holds_everything_but_its_end()
    {
        _store.Send("CLIENT PAUSE 1000000\n").ShouldBe("OK\n");
        _store.Send("CLIENT PAUSE 1 WRITE\nPING\n").ShouldBeEmpty();
        _store.Resume().ShouldBeEmpty();
        _store.SendAs(Other(4), "CLIENT UNPAUSE\n").ShouldBe("OK\n");
        _store.Resume().ShouldBe("OK\nPONG\n");
    }

    private ClientSession Other(long id)
    {
        var session = new ClientSession(id, "10.0.0.9:5001", "10.0.0.1:6100", TestStore.StartMs);
        _store.ServerInfo.Sessions.Add(session);
        return session;
    }
}
