using System.Runtime.CompilerServices;
using KvStore.Engine.Dispatch;
using KvStore.Hocon;
using KvStore.Loop;

namespace KvStore.Engine.Tests.Dispatch;

/// <summary>On which thread the actors of the store's dispatcher and of the carrier dispatcher run.</summary>
public sealed class DispatcherTests() : TestKit(ActorEngine.Defaults(HoconObject.Empty).Render() + Settings)
{
    private const string Store = LoopDispatcherConfigurator.StoreDispatcher;
    private const string Carrier = "akka.actor.carrier-dispatcher";

    private const string Settings = """
        akka.loglevel = WARNING
        akka.test.single-expect-default = 30s
        topics {
          type = "KvStore.Engine.Dispatch.CarrierDispatcherConfigurator, KvStore.Engine"
          only-below = "/user/topic"
        }
        """;

    private PollLoop Loop => LoopDispatcherConfigurator.LoopOf(Sys)!;

    [Theory]
    [InlineData("own { executor = fork-join-executor }", "own")]
    [InlineData("akka.actor.default-dispatcher.executor = fork-join-executor", "akka.actor.default-dispatcher")]
    [InlineData("akka.actor.internal-dispatcher.executor = fork-join-executor", "akka.actor.internal-dispatcher")]
    public async Task A_dispatcher_without_a_type_runs_on_the_executor_that_it_names(string settings, string id)
    {
        var config = ConfigurationFactory.ParseString(settings + "\nakka.actor.provider = local");
        var system = ActorSystem.Create("executors", config.WithFallback(Sys.Settings.Config));
        var thread = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);

        system.Dispatchers.Lookup(id).Schedule(() => thread.SetResult($"{Thread.CurrentThread.Name}"));

        (await thread.Task).ShouldStartWith(id);
        await system.Terminate();
    }

    [Fact]
    public async Task A_store_without_a_loop_runs_on_the_executor_that_it_names()
    {
        var chosen = HoconDocument.Parse($"kv.gateway.transport = sockets, {Store}.executor = fork-join-executor");

        await A_dispatcher_without_a_type_runs_on_the_executor_that_it_names(
            chosen.WithFallback(ActorEngine.Defaults(chosen)).Render(), Store);
    }

    [Fact]
    public async Task An_applications_actor_runs_on_the_thread_pool()
    {
        var actor = await StartAsync("akka.actor.default-dispatcher");
        actor.Tell(new Action(() => TestActor.Tell(Thread.CurrentThread.IsThreadPoolThread)));
        (await ExpectMsgAsync<bool>()).ShouldBeTrue();
    }

    [LinuxFact]
    public async Task The_store_runs_only_on_the_loop_whoever_tells_it()
    {
        var store = await StartAsync(Store);
        ActorEngine.LoopOf(store).ShouldBeSameAs(Loop);
        const int messages = 1_000;
        Parallel.For(0, messages, _ => store.Tell(ReportThread(), ActorRefs.NoSender));
        for (var i = 0; i < messages; i++)
            await ExpectMsgAsync(new RanOn(Loop));
    }

    [LinuxFact]
    public async Task A_carrier_that_is_told_on_the_loop_runs_there()
    {
        var (store, carrier) = (await StartAsync(Store), await StartAsync(Carrier));
        store.Tell(new Action(() => carrier.Tell(ReportThread())));
        await ExpectMsgAsync(new RanOn(Loop));
    }

    [LinuxFact]
    public async Task A_carrier_that_is_told_elsewhere_does_not_run_on_the_loop()
    {
        (await StartAsync(Carrier)).Tell(ReportThread());
        await ExpectMsgAsync(new RanOn(Loop: null));
    }

    [LinuxFact]
    public async Task Only_actors_below_the_configured_path_are_carriers()
    {
        var store = await StartAsync(Store);
        var (topic, other) = (await StartAsync("topics", "topic"), await StartAsync("topics", "other"));
        store.Tell(new Action(() => topic.Tell(ReportThread())));
        await ExpectMsgAsync(new RanOn(Loop));
        store.Tell(new Action(() => other.Tell(ReportThread())));
        await ExpectMsgAsync(new RanOn(Loop: null));
    }

    [LinuxFact]
    public async Task A_blocked_store_does_not_block_a_carrier()
    {
        var (store, carrier) = (await StartAsync(Store), await StartAsync(Carrier));
        using var release = new ManualResetEventSlim();
        store.Tell(new Action(() =>
        {
            carrier.Tell(ReportThread());
            TestActor.Tell("blocking");
            release.Wait(TimeSpan.FromSeconds(60));
            TestActor.Tell("released");
        }));
        await ExpectMsgAsync(new RanOn(Loop));
        await ExpectMsgAsync("blocking");

        carrier.Tell(ReportThread());
        await ExpectMsgAsync(new RanOn(Loop: null));
        release.Set();
        await ExpectMsgAsync("released");
    }

    private Action ReportThread() => () => TestActor.Tell(new RanOn(PollLoop.Current));

    // A mailbox that is still running takes new messages on the thread that it has, so wait until it is idle.
    private async Task<IActorRef> StartAsync(string dispatcher, string? name = null)
    {
        var actor = Sys.ActorOf(Props.Create(() => new Runner()).WithDispatcher(dispatcher), name);
        actor.Tell(new Action(() => TestActor.Tell("started")));
        await ExpectMsgAsync("started");
        // A top-level actor may handle its first message before its reference points to the started cell.
        await Eventually.Holds(() => ((ActorRefWithCell)actor).Underlying is ActorCell);
        var mailbox = ((ActorCell)((ActorRefWithCell)actor).Underlying).Mailbox!;
        await AwaitAssertAsync(() => IsScheduled(mailbox).ShouldBeFalse());
        return actor;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern bool IsScheduled(Akka.Dispatch.Mailbox mailbox);

    private sealed record RanOn(PollLoop? Loop);

    private sealed class Runner : UntypedActor
    {
        protected override void OnReceive(object message) => ((Action)message)();
    }
}
