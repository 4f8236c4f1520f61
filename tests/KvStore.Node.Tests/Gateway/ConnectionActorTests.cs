using System.Text;
using KvStore.Node.Clients;
using KvStore.Node.Gateway;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Tests.Gateway;

/// <summary>
/// One connection without sockets. The test actor is both its store and its client, so the next expected message also
/// shows that no other came before it.
/// </summary>
public sealed partial class ConnectionActorTests : NodeSpec
{
    private const string LargeHeader = "*2\r\n$4\r\nECHO\r\n$2000000\r\n";

    private static readonly GatewaySettings Settings = new() { SubscriberSoftBytes = 10 };

    private readonly ClientRegistry _clients =
        new() { MaxClients = 1, MaxInputBytes = 10_000, Memory = new(1 << 20, heapLimitBytes: 0, requestBytes: 0) };

    private readonly StoppedClock _time = new();
    private readonly ProbeTransport _transport;
    private readonly IActorRef _connection;

    public ConnectionActorTests()
    {
        _transport = new ProbeTransport(TestActor);
        _clients.TryEnter(out var id);
        var client = new ClientConnected(id, _transport, null, null, CertificateName: null, IsInProcess: false);
        var limits = RequestLimits.Default.WithValueBytes(64 << 20);
        var gateway = new GatewayEnvironment(Settings, limits, TestActor, _clients, _time);
        _connection = Sys.ActorOf(Props.Create(() => new ConnectionActor(client, gateway)));
    }

    [Fact]
    public async Task Text_becomes_a_batch_of_commands_and_its_replies_become_bytes()
    {
        Type("SET name john\nGET na");
        await AnswerAsync(await ExpectBatchAsync("SET name john"));
        Type("me\n");
        await AnswerAsync(await ExpectBatchAsync("GET name"));
    }

    [Fact]
    public async Task Commands_that_arrive_while_the_store_has_a_batch_form_the_next_one()
    {
        Type("GET a\n");
        var batch = await ExpectBatchAsync("GET a");
        Type("GET b\n");
        Type("GET c\n");
        await AnswerAsync(batch);
        await ExpectBatchAsync("GET b", "GET c");
    }

    [Fact]
    public async Task A_batch_whose_output_is_full_goes_back_to_the_store_once_that_is_sent()
    {
        Type("GET a\nGET b\n");
        await AnswerAsync(await ExpectBatchAsync("GET a", "GET b"), BatchStatus.OutputFull);
        (await ExpectBatchAsync("GET a", "GET b")).Commands.Output.Length.ShouldBe(0);
    }

    [Fact]
    public async Task A_client_that_ends_its_input_gets_every_reply_before_the_connection_closes()
    {
        Type("GET a\nGET b");
        _connection.Tell(InputEnded.Instance);
        await AnswerAsync(await ExpectBatchAsync("GET a"));
        await AnswerAsync(await ExpectBatchAsync("GET b"));
        await ExpectMsgAsync("closed");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_store_is_told_when_a_blocked_client_leaves(bool leavesFirst)
    {
        Type("BLPOP q 0\n");
        var batch = await ExpectBatchAsync("BLPOP q 0");
        _connection.Tell(leavesFirst ? InputEnded.Instance : CommandBlocked.Instance);
        _connection.Tell(leavesFirst ? CommandBlocked.Instance : InputEnded.Instance);
        await ExpectMsgAsync(new ClientLeft(batch.Session));
        batch.Session.IsGone.ShouldBeTrue();
    }

    [Fact]
    public async Task A_client_counts_towards_the_limit_until_the_store_has_returned_its_batch()
    {
        Type("WAIT 1 0\n");
        var batch = await ExpectBatchAsync("WAIT 1 0");
        _connection.Tell(Disconnected.Instance);
        await ExpectMsgAsync(new ClientLeft(batch.Session));
        await ExpectMsgAsync("reset");
        _clients.TryEnter(out _).ShouldBeFalse();
        batch.OnExecuted(BatchStatus.Done);
        _clients.TryEnter(out _).ShouldBeTrue();
    }

    [Fact]
    public async Task Pushes_wait_for_the_batch_and_then_take_turns_with_the_input()
    {
        Type("GET a\n");
        var batch = await ExpectBatchAsync("GET a");
        var (first, second) = (new string('1', 100_000), new string('2', 100_000));
        Push(batch, first);
        Push(batch, second);
        Type("GET b\n");
        await AnswerAsync(batch);
        await ExpectSentAsync(first);
        await AnswerAsync(await ExpectBatchAsync("GET b"));
        await ExpectSentAsync(second);
    }

    [Fact]
    public async Task The_idle_timeout_does_not_count_the_wait_for_the_store()
    {
        _clients.IdleTimeout = TimeSpan.FromSeconds(5);
        Type("GET a\n");
        var batch = await ExpectBatchAsync("GET a");
        CheckTimeoutsAfter(TimeSpan.FromSeconds(6));
        await AnswerAsync(batch);
        await AwaitIdleAsync();
        CheckTimeoutsAfter(TimeSpan.FromSeconds(6));
        await ExpectMsgAsync("closed");
        _clients.Ended(EndReason.Idle).ShouldBe(1);
    }

    [Fact]
    public async Task A_client_that_does_not_take_its_replies_is_reset()
    {
        Type("GET a\n");
        Answer(await ExpectBatchAsync("GET a"), BatchStatus.Done);
        await ExpectMsgAsync("OK\n");
        CheckTimeoutsAfter(Settings.WriteTimeout * 2);
        await ExpectMsgAsync("reset");
        _clients.Ended(EndReason.Write).ShouldBe(1);
    }

    [Fact]
    public async Task A_pipeline_beyond_the_budget_gets_its_replies_and_then_an_error_in_place_of_the_cut_command()
    {
        Type("GET a\nDEL cu");
        Answer(await ExpectBatchAsync("GET a"), BatchStatus.Done);
        await ExpectMsgAsync("OK\n");
        _transport.IsStalled = true;
        CheckTimeoutsAfter(Settings.WriteTimeout * 2);
        await ExpectMsgAsync("discarding");
        _connection.Tell(InputEnded.Instance);
        _connection.Tell(Sent.Instance);
        (await ExpectMsgAsync<string>()).ShouldContain("kv.limits.buffers");
    }

    [Theory]
    [InlineData(false, "closed")]
    [InlineData(true, "reset")]
    public async Task A_killed_connection_finishes_a_send_unless_that_waits_for_the_client(bool isStalled, string end)
    {
        Type("GET a\n");
        Answer(await ExpectBatchAsync("GET a"), BatchStatus.Done);
        await ExpectMsgAsync("OK\n");
        _transport.IsStalled = isStalled;
        Type("GET b\n");
        _connection.Tell(new KillClient(1));
        _connection.Tell(Sent.Instance);
        await ExpectMsgAsync(end);
    }

    [Fact]
    public async Task An_incomplete_request_beyond_the_limit_is_dropped_before_the_error_is_sent()
    {
        Type("SET a " + new string('v', 20_000));
        (await ExpectMsgAsync<string>()).ShouldContain("kv.limits.input");
        _clients.InputBytes.ShouldBe(0);
        _connection.Tell(Sent.Instance);
        await ExpectMsgAsync("closed");
    }

    [Fact]
    public async Task A_large_request_waits_for_memory_even_after_its_input_has_ended_and_keeps_it_until_it_has_run()
    {
        TryClaim().ShouldBeTrue();
        Type(LargeHeader);
        Type(new string('v', 2_000_000) + "\r\n");
        _connection.Tell(InputEnded.Instance);
        await ExpectMsgAsync("paused");
        await AwaitIdleAsync();

        Other.Release();
        await ExpectMsgAsync("resumed");
        var batch = await ExpectMsgAsync<ClientBatch>();
        TryClaim().ShouldBeFalse();
        Answer(batch, BatchStatus.Done);
        await ExpectMsgAsync<RoomGranted>();
    }

    [Fact]
    public async Task A_value_above_the_earlier_limit_that_stalls_loses_its_memory_to_a_client_that_waits()
    {
        Type("*2\r\n$4\r\nECHO\r\n$9000000\r\n");
        await StallAsync();

        (await ExpectMsgAsync<string>()).ShouldContain("stalled");
    }

    [Fact]
    public async Task A_smaller_request_that_stalls_lets_others_pass_and_still_runs()
    {
        Type(LargeHeader);
        await StallAsync();

        Type(new string('v', 2_000_000 - 6) + "\r\n");
        await ExpectMsgAsync<ClientBatch>();
    }

    [Fact]
    public async Task A_client_that_has_to_log_in_is_refused_when_it_announces_a_large_request()
    {
        _clients.NeedsLogin = static () => true;
        Type(LargeHeader);
        (await ExpectMsgAsync<string>()).ShouldStartWith("-NOAUTH");
    }

    private async Task StallAsync()
    {
        for (var second = 0; second < 6; second++)
        {
            Type("v");
            await AwaitIdleAsync();
            (second == 0 ? TryClaim() : Other.HasTurn).ShouldBeFalse();
            _time.Advance(TimeSpan.FromSeconds(1));
            _connection.Tell(CheckProgress.Instance);
        }

        await ExpectMsgAsync<RoomGranted>();
    }

    private static void Push(ClientBatch batch, string text) =>
        batch.Session.Pushes!.TryAdd(Encoding.ASCII.GetBytes(text)).ShouldBeTrue();

    private static void Answer(ClientBatch batch, BatchStatus status)
    {
        batch.Commands.Reply.Begin(ReplyFormat.Text);
        batch.Commands.Reply.Ok();
        batch.OnExecuted(status);
    }

    private static string TextOf(CommandBatch batch, int index)
    {
        var arguments = batch.ArgumentsOf(in batch[index]);
        var words = Enumerable.Range(0, arguments.Count).Select(i => Encoding.ASCII.GetString(arguments[i]));
        return string.Join(' ', words);
    }

    private void Type(string text) => _connection.Tell(new Received(Encoding.ASCII.GetBytes(text), text.Length));

    private void CheckTimeoutsAfter(TimeSpan delay)
    {
        _time.Advance(delay);
        _connection.Tell(CheckTimeouts.Instance);
    }

    private async Task<ClientBatch> ExpectBatchAsync(params string[] commands)
    {
        var batch = await ExpectMsgAsync<ClientBatch>();
        Enumerable.Range(0, batch.Commands.Count).Select(i => TextOf(batch.Commands, i)).ShouldBe(commands);
        return batch;
    }

    private Task AnswerAsync(ClientBatch batch, BatchStatus status = BatchStatus.Done)
    {
        Answer(batch, status);
        return ExpectSentAsync("OK\n");
    }

    private async Task ExpectSentAsync(string text)
    {
        await ExpectMsgAsync(text);
        _connection.Tell(Sent.Instance);
    }

    // The answer shows that it has handled all earlier messages, and still runs.
    private async Task AwaitIdleAsync()
    {
        _connection.Tell(new Identify(1), TestActor);
        (await ExpectMsgAsync<ActorIdentity>()).Subject.ShouldBe(_connection);
    }

    private sealed class StoppedClock : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public void Advance(TimeSpan by) => Interlocked.Add(ref _ticks, by.Ticks);

        public override long GetTimestamp() => Interlocked.Read(ref _ticks);
    }

    /// <summary>Tells the probe what the client would see: text, "closed" or "reset".</summary>
    private sealed class ProbeTransport(IActorRef probe) : IClientTransport
    {
        public bool IsStalled { get; set; }

        public void Start(ConnectionInbox connection)
        {
        }

        // A command that still pointed into these would no longer match.
        public void Release(ReadOnlySpan<Received> chunks, int requests)
        {
            foreach (var chunk in chunks)
                Array.Clear(chunk.Bytes);
        }

        public void Send(ReadOnlyMemory<byte> bytes) => probe.Tell(Encoding.ASCII.GetString(bytes.Span));

        public void Pause(bool isPaused) => probe.Tell(isPaused ? "paused" : "resumed");

        public bool TryReadFurther(bool isLoggedIn) => !IsStalled;

        public int CountStall() => int.MaxValue;

        public void DiscardInput() => probe.Tell("discarding");

        public void EndOutput() => probe.Tell("ended");

        public bool IsClosedByClient() => false;

        public Task CloseAsync(bool isAbort)
        {
            probe.Tell(isAbort ? "reset" : "closed");
            return Task.CompletedTask;
        }
    }
}
