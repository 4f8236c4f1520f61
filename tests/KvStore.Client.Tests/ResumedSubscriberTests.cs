namespace KvStore.Client.Tests;

public sealed class ResumedSubscriberTests
{
    private const string Subscribe = "*2 $9 SUBSCRIBE $1 c ", Listen = "*1 $8 KVLISTEN ";
    private const string Subscribed = "*3 $9 subscribe $1 c :1 ", Message = "*3 $7 message $1 c $1 x ";

    private readonly ResumableSession _session = new(static () => "id");

    [Fact]
    public void The_next_node_goes_on_from_the_last_position_and_the_owner_sees_only_messages()
    {
        Begin();
        _session.Receive(Message + Position(2) + Message + Position(3)).ShouldBe(Message + Message);

        _session.TryRestart().ShouldBeTrue();

        _session.Send("").ShouldBe("*2 $9 subscribe $1 c *2 $8 KVLISTEN $16 sender__count__3 ");
        _session.Receive(Subscribed + Message + "*2 $8 kvlisten $0  " + Message + Position(4)).ShouldBe(Message);
    }

    [Theory]
    [InlineData("", Message)]
    [InlineData(Subscribe, Subscribed)]
    public void It_ends_with_its_node_while_the_owner_has_something_beyond_the_position(string sent, string received)
    {
        Begin();
        _session.Send(sent);
        _session.Receive(received).ShouldBe(received);

        _session.TryRestart().ShouldBeFalse();
    }

    [Fact]
    public void A_node_that_lacks_messages_is_left()
    {
        Begin();
        _session.TryRestart();
        _session.Send("");

        _session.Receive(Subscribed + "-ERR~lacks ").ShouldBeEmpty();

        (_session.Setback, _session.RefusedReplays).ShouldBe((Setback.Refused, 1));
    }

    [Fact]
    public void A_server_without_positions_is_asked_once_and_its_error_is_hidden()
    {
        _session.Send(Subscribe + Subscribe).ShouldBe(Subscribe + Listen);
        _session.Receive(Subscribed + "-ERR~unknown~command ").ShouldBe(Subscribed);

        _session.Send("").ShouldBe(Subscribe);
    }

    [Fact]
    public void Positions_end_before_the_bytes_pass_unread()
    {
        Begin();
        _session.Send("*1 $7 MONITOR ").ShouldBe("*2 $8 KVLISTEN $3 OFF ");
        _session.Receive(Position(2) + "+OK ").ShouldBeEmpty();

        _session.Send("").ShouldBe("*1 $7 MONITOR ");
    }

    private static string Position(int count) => $"*2 $10 kvposition $16 sender__count__{count} ";

    private void Begin()
    {
        _session.Send(Subscribe).ShouldBe(Subscribe + Listen);
        _session.Receive(Subscribed + "*2 $8 kvlisten $16 sender__count__1 ").ShouldBe(Subscribed);
    }
}
