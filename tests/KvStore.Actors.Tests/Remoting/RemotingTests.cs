using KvStore.Actors.Configuration;
using KvStore.Actors.Event;
using KvStore.Actors.Remoting;
using KvStore.Actors.Serialization;
using KvStore.Actors.Tests.Fixtures;

namespace KvStore.Actors.Tests.Remoting;

public sealed class RemotingTests
{
    [Fact]
    public async Task Tells_asks_and_selections_cross_systems_and_replies_find_the_sender()
    {
        await using var a = TestNode.Start();
        await using var b = TestNode.Start();
        b.System.ActorOf(Props.Create<EchoActor>(), "echo");
        var inbox = a.Inbox("inbox");
        var echo = a.RefTo(b, "/user/echo");
        echo.Tell("told", inbox.Ref);
        (await inbox.Next()).ShouldBe("told");
        inbox.LastSender.Path.ShouldBe(echo.Path);
        (await echo.Ask<long>(42L, TestNode.Patience)).ShouldBe(42L);
        a.System.ActorSelection($"{b.Address}/user/echo").Tell("selected", inbox.Ref);
        (await inbox.Next()).ShouldBe("selected");
        var found = (await a.System.ActorSelection($"{b.Address}/user/echo").Ask<ActorIdentity>(
            new Identify("who"), TestNode.Patience)).Subject!;
        found.Path.Uid.ShouldNotBe(0);
        (await found.Ask<string>("resolved", TestNode.Patience)).ShouldBe("resolved");
        var missing = await a.System.ActorSelection($"{b.Address}/user/nobody")
            .Ask<ActorIdentity>(new Identify("who"), TestNode.Patience);
        missing.Subject.ShouldBeNull();
    }

    [Fact]
    public async Task A_hundred_thousand_messages_of_a_pair_arrive_in_order()
    {
        const int count = 100_000;
        await using var a = TestNode.Start();
        await using var b = TestNode.Start();
        var inOrder = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        b.System.ActorOf(Props.Create(() => new CountingActor(count, inOrder)), "counter");
        var counter = a.RefTo(b, "/user/counter");
        for (var i = 0; i < count; i++)
            counter.Tell(i, ActorRefs.NoSender);
        (await inOrder.Task.WaitAsync(TestNode.Patience)).ShouldBe(count);
    }

    [Fact]
    public async Task A_reference_to_an_actor_of_an_earlier_incarnation_leads_to_dead_letters()
    {
        await using var a = TestNode.Start();
        var b = TestNode.Start();
        var port = b.Address.Port!.Value;
        b.System.ActorOf(Props.Create<EchoActor>(), "echo");
        var echo = (await a.System.ActorSelection($"{b.Address}/user/echo").Ask<ActorIdentity>(
            new Identify("who"), TestNode.Patience)).Subject!;
        var inbox = a.Inbox();
        await b.Kill();
        await using var again = TestNode.Start(port: port);
        var other = again.System.ActorOf(Props.Create<EchoActor>(), "echo");
        var deadLetters = again.Inbox();
        again.System.EventStream.Subscribe(deadLetters.Ref, typeof(DeadLetter));
        again.RefTo(a, inbox.Ref.Path.ToStringWithoutAddress()).Tell("from the new one", other);
        (await inbox.Next()).ShouldBe("from the new one");
        // The old reference carries the uid of an actor that is no more, and leads to no actor.
        // What was under way when the old connection broke may be lost, so the test sends it until it arrives.
        (await deadLetters.NextAfter(() => echo.Tell("for the old one", inbox.Ref)))
            .ShouldBeOfType<DeadLetter>().Message.ShouldBe("for the old one");
        (await a.RefTo(again, "/user/echo").Ask<string>("for the new one", TestNode.Patience))
            .ShouldBe("for the new one");
    }

    [Fact]
    public async Task A_reply_to_an_ask_that_nobody_waits_for_is_a_dead_letter()
    {
        await using var a = TestNode.Start();
        await using var b = TestNode.Start();
        var deadLetters = b.Inbox();
        b.System.EventStream.Subscribe(deadLetters.Ref, typeof(DeadLetter));
        a.RefTo(b, "/temp/$1#12345").Tell("late", ActorRefs.NoSender);
        (await deadLetters.Next<DeadLetter>()).Message.ShouldBe("late");
        a.RefTo(b, "/user/nobody").Tell("lost", ActorRefs.NoSender);
        (await deadLetters.Next<DeadLetter>()).Message.ShouldBe("lost");
    }

    [Fact]
    public async Task What_cannot_be_written_or_read_costs_one_message_and_one_line()
    {
        await using var a = TestNode.Start();
        await using var b = TestNode.Start();
        b.System.ActorOf(Props.Create<EchoActor>(), "echo");
        foreach (var node in new[] { a, b })
            Bind(node, new OddSerializer((ExtendedActorSystem)node.System));
        var echo = a.RefTo(b, "/user/echo");
        for (var i = 0; i < 100; i++)
        {
            echo.Tell(new Unwritable(), ActorRefs.NoSender);
            echo.Tell(new Unreadable(), ActorRefs.NoSender);
            echo.Tell(new Unbound(), ActorRefs.NoSender);
        }
        (await echo.Ask<string>("still there", TestNode.Patience)).ShouldBe("still there");
        RemotingCounters.Of(a.System).Unserializable.ShouldBe(200);
        RemotingCounters.Of(b.System).Undeserializable.ShouldBe(100);
        Errors(a).Count(
            static text => text.Contains("OddSerializer cannot write it", StringComparison.Ordinal)).ShouldBe(1);
        Errors(a).Count(static text => text.Contains("has no serializer", StringComparison.Ordinal)).ShouldBe(1);
        Errors(b).ShouldHaveSingleItem().ShouldContain("manifest 'Unreadable'");
    }

    [Fact]
    public async Task A_message_for_a_serializer_that_is_not_there_is_dropped()
    {
        await using var a = TestNode.Start();
        await using var b = TestNode.Start();
        b.System.ActorOf(Props.Create<EchoActor>(), "echo");
        Bind(a, new OddSerializer((ExtendedActorSystem)a.System));
        var echo = a.RefTo(b, "/user/echo");
        echo.Tell(new Unreadable(), ActorRefs.NoSender);
        (await echo.Ask<string>("next", TestNode.Patience)).ShouldBe("next");
        RemotingCounters.Of(b.System).Undeserializable.ShouldBe(1);
        Errors(b).ShouldHaveSingleItem().ShouldContain("No serializer has the number 777");
    }

    [Fact]
    public async Task A_message_beyond_the_limit_is_dropped()
    {
        await using var a = TestNode.Start();
        await using var b = TestNode.Start();
        b.System.ActorOf(Props.Create<EchoActor>(), "echo");
        var echo = a.RefTo(b, "/user/echo");
        echo.Tell(new byte[1_100_000], ActorRefs.NoSender);
        (await echo.Ask<byte[]>(new byte[1_000_000], TestNode.Patience)).Length.ShouldBe(1_000_000);
        Errors(a).ShouldHaveSingleItem().ShouldContain("1100000 bytes exceed the limit");
    }

    [Theory]
    [InlineData("local", false)]
    [InlineData("Akka.Actor.LocalActorRefProvider", false)]
    [InlineData("remote", true)]
    [InlineData("\"Akka.Remote.RemoteActorRefProvider, Akka.Remote\"", true)]
    public async Task The_provider_decides_whether_a_system_has_an_address(string provider, bool hasAddress)
    {
        await using var node = TestNode.Start(provider);
        node.Address.HasGlobalScope.ShouldBe(hasAddress);
        RemotingCounters.Of(node.System).MessagesOut.ShouldBe(0);
    }

    [Fact]
    public void An_unknown_provider_is_refused() =>
        Should.Throw<ConfigurationException>(static () => TestNode.Start("remoting"))
            .Message.ShouldContain("akka.actor.provider is 'remoting'");

    [Fact]
    public void Remoting_needs_a_transport() =>
        Should.Throw<ConfigurationException>(static () =>
                ActorSystem.Create("net", ConfigurationFactory.ParseString("akka.actor.provider = remote")))
            .Message.ShouldContain("TransportSetup");

    private static string[] Errors(TestNode node) =>
        [.. node.Log.Events.OfType<Error>().Select(static e => e.Message.ToString()!)];

    private static void Bind(TestNode node, OddSerializer serializer)
    {
        node.System.Serialization.AddSerializer("odd", serializer);
        node.System.Serialization.AddSerializationMap(typeof(Odd), serializer);
    }

    private abstract record Odd;

    private sealed record Unwritable : Odd;

    private sealed record Unreadable : Odd;

    private sealed record Unbound;

    private sealed class OddSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
    {
        public override int Identifier => 777;

        public override string Manifest(object o) => o.GetType().Name;

        public override byte[] ToBinary(object obj) =>
            obj is Unwritable ? throw new NotSupportedException("never") : [];

        public override object FromBinary(byte[] bytes, string manifest) => throw new NotSupportedException(manifest);
    }

    private sealed class CountingActor(int count, TaskCompletionSource<int> inOrder) : UntypedActor
    {
        private int _next;

        protected override void OnReceive(object message)
        {
            if (!message.Equals(_next))
                inOrder.TrySetException(new InvalidOperationException($"{message} came where {_next} was due."));
            if (++_next == count)
                inOrder.TrySetResult(_next);
        }
    }
}
