using System.Text;

namespace KvStore.Engine.Tests.Transport;

public sealed class StoreEnvelopeTests
{
    private static readonly string Serializers = $$"""
        akka.actor.serializers.peer = "{{typeof(NoteSerializer).AssemblyQualifiedName}}"
        akka.actor.serialization-bindings { "{{typeof(Note).AssemblyQualifiedName}}" = peer }
        """;

    [Fact]
    public async Task Messages_to_a_selection_and_to_a_reference_bypass_the_reader_of_Akka_and_keep_their_order()
    {
        await using var a = await TestNode.StartAsync(akka: Serializers);
        await using var b = await TestNode.StartAsync(akka: Serializers);
        var inbox = await a.System.ActorSelection(b.Address + TestNode.InboxPath).ResolveOne(TestNode.Patience);

        for (var i = 0; i < 200; i += 2)
        {
            a.Send(b, new Note($"{i}"));
            inbox.Tell(new Note($"{i + 1}"), a.Inbox);
        }

        for (var i = 0; i < 200; i++)
            (await b.ReceiveAsync()).ShouldBe(new Note($"{i}", WasReadByAkka: false));
    }

    [Fact]
    public async Task A_message_that_cannot_be_read_is_dropped_alone()
    {
        await using var a = await TestNode.StartAsync(akka: Serializers);
        await using var b = await TestNode.StartAsync(akka: Serializers);

        a.Send(b, new Note(NoteSerializer.Unreadable));
        a.Send(b, new Note("next"));

        (await b.ReceiveAsync()).ShouldBe(new Note("next"));
        b.Counters.Malformed.ShouldBe(0);
    }

    public sealed record Note(string Text, bool WasReadByAkka = false);

    public sealed class NoteSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
    {
        public const string Unreadable = "unreadable";

        public override int Identifier => 6100;

        public override string Manifest(object o) => "N";

        public override byte[] ToBinary(object obj) => Encoding.ASCII.GetBytes(((Note)obj).Text);

        public override object FromBinary(byte[] bytes, string manifest) =>
            Encoding.ASCII.GetString(bytes) is not Unreadable and var text
                ? new Note(text, Environment.StackTrace.Contains("EndpointReader", StringComparison.Ordinal))
                : throw new FormatException("no note");
    }
}
