using KvStore.Engine;
using KvStore.Node.Gateway;

namespace KvStore.Node.Tests.Gateway;

/// <summary>An actor on the store's loop sends messages to its own inbox.</summary>
public sealed class ConnectionInboxTests() : TestKit($$"""
    {{NodeFixture.TestKitSettings}}
    loop.type = "KvStore.Engine.Dispatch.LoopDispatcherConfigurator, KvStore.Engine"
    """)
{
    private IActorRef Actor => Sys.ActorOf(Props.Create(() => new Writer(TestActor)).WithDispatcher("loop"));

    [LinuxFact]
    public async Task Messages_get_a_later_turn_in_their_order_without_the_mailbox()
    {
        Actor.Tell("a b");

        foreach (var expected in (string[])["sent", "inbox a", "inbox b"])
            await ExpectMsgAsync(expected);
    }

    [LinuxFact]
    public async Task An_exception_reaches_the_actor_and_drops_the_later_messages()
    {
        Actor.Tell("a throw b");

        foreach (var expected in (string[])["sent", "inbox a", "failure"])
            await ExpectMsgAsync(expected);
    }

    private sealed class Writer(IActorRef probe) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is not string words)
            {
                probe.Tell(message is Status.Failure ? "failure" : message);
                return;
            }
            var home = ActorEngine.HomeOf(Context);
            var inbox = new ConnectionInbox(Self, home, Take);
            inbox.ReadsOn(home!);
            foreach (var word in words.Split(' '))
                inbox.Tell(word);
            probe.Tell("sent");
        }

        private bool Take(object word)
        {
            probe.Tell(word is "throw" ? throw new InvalidOperationException() : $"inbox {word}", ActorRefs.NoSender);
            return true;
        }
    }
}
