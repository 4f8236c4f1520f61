using KvStore.Core.Flow;
using KvStore.Node.Clients;
using KvStore.Node.Gateway;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Tests.Gateway;

public sealed partial class ConnectionActorTests
{
    /// <summary>The claim of another connection on the memory for large requests.</summary>
    private Claim Other => field ??= new(_clients.Memory.Requests);

    [Fact]
    public async Task A_request_below_1_MiB_takes_turns_while_input_is_short()
    {
        _clients.Memory.Input.Add(_clients.Memory.LimitBytes);
        TryClaim().ShouldBeTrue();
        Type("*2\r\n$4\r\nECHO\r\n$100000\r\n");
        Type(new string('v', 100_000) + "\r\n");
        await ExpectMsgAsync("paused");
        _clients.Sessions.Single().SlowedBy.ShouldBe("memory");

        Other.Release();

        await ExpectMsgAsync("resumed");
        (await ExpectMsgAsync<ClientBatch>()).Session.SlowedBy.ShouldBeNull();
    }

    [Fact]
    public async Task A_stalled_reader_is_reset_only_when_others_wait_for_its_memory()
    {
        Type("GET a\n");
        var batch = await ExpectBatchAsync("GET a");
        batch.Commands.Output.Claim!.OnResized((int)_clients.Memory.LimitBytes);
        Answer(batch, BatchStatus.Done);
        await ExpectMsgAsync("OK\n");
        _connection.Tell(CheckTimeouts.Instance);
        await AwaitIdleAsync();

        _clients.Memory.Replies.Join(new Claim(_clients.Memory.Replies).Ask(1));
        _connection.Tell(CheckTimeouts.Instance);

        await ExpectMsgAsync("reset");
        (_clients.Ended(EndReason.Write), _clients.Memory.UsedBytes).ShouldBe((1, 0));
    }

    private bool TryClaim() => Other.Credit.TryTake(Other.Ask(1), () => TestActor.Tell(RoomGranted.Instance));
}
