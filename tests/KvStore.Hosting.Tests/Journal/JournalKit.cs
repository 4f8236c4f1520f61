using System.Collections.Immutable;
using Akka;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.TestKit.Xunit2;
using KvStore.AkkaPersistence;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Hosting.Tests.Journal;

/// <summary>An actor system with the plugins, which speaks their protocol as a persistent actor does.</summary>
internal sealed class JournalKit(KvClient client, string prefix, string journal = "", string snapshots = "")
    : TestKit(Setup(client, prefix, journal, snapshots), "journal")
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    public static readonly DateTime Noon = new(2026, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    public KvStoreReadJournal Queries => Sys.ReadJournalFor<KvStoreReadJournal>(KvStoreReadJournal.Identifier);

    public IActorRef Journal => Persistence.Instance.Apply(Sys).JournalFor(KvStorePersistence.JournalPluginId);

    public static Tagged Tag(object payload, params string[] tags) => new(payload, tags);

    public static AtomicWrite Atomic(string id, string writer, long first, params object[] events) => new(
        events.Select((e, i) => new Persistent(e, first + i, id, "v1", writerGuid: writer))
            .ToImmutableList<IPersistentRepresentation>());

    /// <summary>Returns "stored", "rejected" or the failure's message, for the last event.</summary>
    public async Task<string> TryWriteAsync(params AtomicWrite[] writes)
    {
        Journal.Tell(new WriteMessages(writes, TestActor, 1));
        return await ReceiveNAsync(1 + writes.Sum(static write => write.Size), Patience).LastAsync() switch
        {
            WriteMessageFailure failure => failure.Cause.Message,
            WriteMessageRejected => "rejected",
            _ => "stored",
        };
    }

    public async Task WriteAsync(string id, long first, params object[] events) =>
        (await TryWriteAsync(Atomic(id, "w", first, events))).ShouldBe("stored");

    public async Task DeleteAsync(string id, long last)
    {
        Journal.Tell(new DeleteMessagesTo(id, last, TestActor));
        await ExpectMsgAsync<DeleteMessagesSuccess>(Patience);
    }

    public async Task ShouldRecoverAsync(string id, long highest, params object[] events)
    {
        Journal.Tell(new ReplayMessages(1, long.MaxValue, long.MaxValue, id, TestActor));
        foreach (var expected in events)
            (await ExpectMsgAsync<ReplayedMessage>(Patience)).Persistent.Payload.ShouldBe(expected);
        (await ExpectMsgAsync<RecoverySuccess>(Patience)).HighestSequenceNr.ShouldBe(highest);
    }

    public Task<T> AskSnapshotsAsync<T>(object request) =>
        Persistence.Instance.Apply(Sys).SnapshotStoreFor(KvStorePersistence.SnapshotPluginId).Ask<T>(request, Patience);

    public Task SaveAsync(string id, long number, object state) =>
        AskSnapshotsAsync<SaveSnapshotSuccess>(new SaveSnapshot(new(id, number, Noon.AddTicks(number)), state));

    public async Task<object?> LoadAsync(string id, SnapshotSelectionCriteria? criteria = null)
    {
        var request = new LoadSnapshot(id, criteria ?? SnapshotSelectionCriteria.Latest, long.MaxValue);
        return (await AskSnapshotsAsync<LoadSnapshotResult>(request)).Snapshot?.Snapshot;
    }

    public Task<IImmutableList<T>> ListAsync<T>(Source<T, NotUsed> query) =>
        query.RunWith(Sink.Seq<T>(), Sys.Materializer()).WaitAsync(Patience);

    public async Task<object[]> EventsAsync(Source<EventEnvelope, NotUsed> query) =>
        [.. (await ListAsync(query)).Select(static envelope => envelope.Event)];

    private static ActorSystemSetup Setup(KvClient client, string prefix, string journal, string snapshots) =>
        BootstrapSetup.Create().WithConfig(ConfigurationFactory.ParseString($$"""
            akka.persistence.snapshot-store.kvstore {
              key-prefix = "{{prefix}}"
              {{snapshots}}
            }
            akka.persistence.journal.kvstore {
              key-prefix = "{{prefix}}"
              {{journal}}
            }
            """).WithFallback(KvStorePersistence.DefaultConfiguration()).WithFallback(DefaultConfig))
        .And(DependencyResolverSetup.Create(new ServiceCollection().AddSingleton(client).BuildServiceProvider()));

    public sealed class Unserializable
    {
        public int Value => throw new NotSupportedException(GetType().Name);
    }
}
