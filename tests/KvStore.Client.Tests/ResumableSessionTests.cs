namespace KvStore.Client.Tests;

public sealed class ResumableSessionTests
{
    private const string Begin = "*2 $8 KVRESUME $2 id ", Transaction = "*1 $5 MULTI *2 $4 INCR $1 n ";

    private readonly ResumableSession _session = new(static () => "id");

    [Theory]
    [InlineData("+OK +QUEUED ", Begin)]
    [InlineData("", "*5 $8 KVRESUME $2 id $1 0 $1 2 $1 0 ")]
    [InlineData("-NOPERM~multi :1 ", null)]
    public void An_open_transaction_begins_anew_only_if_its_commands_were_queued(string replies, string? next)
    {
        _session.Send(Transaction).ShouldBe(Begin);
        _session.Receive(":0 ");
        _session.Send("").ShouldBe(Transaction);
        _session.Receive(replies);

        (_session.TryRestart() ? _session.Send("") : null).ShouldBe(next);
    }

    [Fact]
    public void A_new_session_is_told_how_long_its_first_request_has_waited()
    {
        _session.Send("*3 $5 BLPOP $1 q $1 9 ");
        _session.Receive(":0 ");
        _session.Send("");
        _session.Receive("-RENEW~leader ");
        _session.TryRestart().ShouldBeTrue();
        _session.WaitedMs = 7;

        _session.Send("").ShouldBe("*5 $8 KVRESUME $2 id $1 0 $1 0 $1 7 ");
    }

    [Theory]
    [InlineData(":0 ", false)]
    [InlineData("-NOAUTH~first ", true)]
    public void A_long_request_is_kept_only_for_a_client_that_has_logged_in(string reply, bool isRefused)
    {
        var part = new string('x', 1_500_000);
        _session.Send($"*1 $9000000 {part}").ShouldBe(Begin);
        _session.AwaitsAdmission.ShouldBeTrue();

        _session.Receive(reply);
        _session.Send(part);

        (_session.AwaitsAdmission, _session.HoldsTooMuch).ShouldBe((false, isRefused));
    }
}
