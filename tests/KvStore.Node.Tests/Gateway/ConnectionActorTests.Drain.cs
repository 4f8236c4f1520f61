using KvStore.Node.Gateway;

namespace KvStore.Node.Tests.Gateway;

/// <content>How a connection ends while its node stops.</content>
public sealed partial class ConnectionActorTests
{
    [Fact]
    public async Task A_draining_connection_ends_just_after_its_next_burst_and_runs_nothing_more()
    {
        _connection.Tell(Drain.Instance);
        Type("GET a\n");
        await AnswerAsync(await ExpectBatchAsync("GET a"));
        _connection.Tell(Drain.Instance);
        Type("GET b\n");
        await AnswerAsync(await ExpectBatchAsync("GET b"));
        await AwaitIdleAsync();
        DrainAfter(ConnectionActor.BurstGap);
        await ExpectLingeringAsync();

        Type("GET c\n");
        _connection.Tell(InputEnded.Instance);
        await ExpectMsgAsync("closed");
    }

    [Fact]
    public async Task A_draining_connection_is_closed_once_its_client_is_quiet()
    {
        await AwaitIdleAsync();
        DrainAfter(ConnectionActor.Quiet / 2);
        _connection.Tell(Drain.Instance);
        await AwaitIdleAsync();

        DrainAfter(ConnectionActor.Quiet / 2);
        await ExpectMsgAsync("closed");
    }

    [Fact]
    public async Task A_draining_connection_waits_for_the_rest_of_a_pipeline_but_not_for_ever()
    {
        _connection.Tell(Drain.Instance);
        Type("GET a\nGET ");
        await AnswerAsync(await ExpectBatchAsync("GET a"));
        await AwaitIdleAsync();
        DrainAfter(ConnectionActor.BurstGap);
        Type("b\nGET ");
        var batch = await ExpectBatchAsync("GET b");
        _time.Advance(ConnectionActor.BurstPatience);
        await AnswerAsync(batch);
        await ExpectLingeringAsync();

        await AwaitIdleAsync();
        DrainAfter(ConnectionActor.Quiet);
        await ExpectMsgAsync("closed");
    }

    [Fact]
    public async Task A_client_that_leaves_after_a_refusal_keeps_its_connection_until_it_is_quiet()
    {
        _connection.Tell(Drain.Instance);
        Type("GET a\n");
        var batch = await ExpectBatchAsync("GET a");
        batch.Session.WantsForwarding = true;
        _time.Advance(ConnectionActor.BurstPatience);
        await AnswerAsync(batch);
        await AwaitIdleAsync();

        DrainAfter(ConnectionActor.Quiet);
        await ExpectMsgAsync("closed");
    }

    private void DrainAfter(TimeSpan delay)
    {
        _time.Advance(delay);
        _connection.Tell(Drain.Instance);
    }

    private async Task ExpectLingeringAsync()
    {
        await ExpectMsgAsync("discarding");
        await ExpectMsgAsync("ended");
    }
}
