using System.Net.Sockets;
using Akka.Persistence;
using static KvStore.Hosting.Tests.Journal.JournalKit;

namespace KvStore.Hosting.Tests.Journal;

/// <summary>An actor saves again without a new event, as on a timer, and that save fails.</summary>
[Collection(nameof(JournalCluster))]
public sealed class FailedSnapshotSpecs(JournalCluster shared)
{
    private readonly KvClient _kv = shared.Cluster.Client;

    [Fact]
    public async Task The_last_snapshot_survives_an_exception_of_the_serializer()
    {
        using var kit = new JournalKit(_kv, "unserializable:");
        await kit.SaveAsync("a", 100, "good");

        await kit.AskSnapshotsAsync<SaveSnapshotFailure>(SaveAgain(new Unserializable()));

        (await kit.LoadAsync("a")).ShouldBe("good");
        await kit.AskSnapshotsAsync<DeleteSnapshotSuccess>(new DeleteSnapshot(SaveAgain("").Metadata));
        (await kit.LoadAsync("a")).ShouldBeNull();
    }

    [Fact]
    public async Task The_last_snapshot_survives_a_full_store()
    {
        using var kit = new JournalKit(_kv, "no-room:");
        await kit.SaveAsync("a", 100, "good");
        await using var full = await FullStore.FillAsync(_kv);

        (await kit.AskSnapshotsAsync<SaveSnapshotFailure>(SaveAgain("new"))).Cause.Message.ShouldContain("OOM");

        (await kit.LoadAsync("a")).ShouldBe("good");
    }

    [Fact]
    public async Task A_save_that_has_replaced_the_snapshot_and_then_timed_out_is_kept()
    {
        // The first attempt is made here, since on a busy machine none may arrive within the short timeout below.
        using var kit = new JournalKit(_kv, "timed-out:");
        await kit.SaveAsync("a", 100, "good");
        await kit.AskSnapshotsAsync<SaveSnapshotSuccess>(SaveAgain("replaced"));
        // The reply of the save is lost, each time that it is repeated.
        var isSave = false;
        await using var lossy = LossyStream.CreateClient(
            shared.Cluster.ConnectionString,
            () => Volatile.Read(ref isSave),
            bytes => Volatile.Write(ref isSave, bytes.AsSpan().IndexOf("replaced"u8) >= 0));
        using var impatient = new JournalKit(lossy, "timed-out:", snapshots: "circuit-breaker.call-timeout = 1s");

        await impatient.AskSnapshotsAsync<SaveSnapshotFailure>(SaveAgain("replaced"));

        // This follows Akka's clean-up of the failed save, whether or not it ends in time.
        await impatient.AskSnapshotsAsync<object>(new LoadSnapshot("a", SnapshotSelectionCriteria.Latest, 100));
        (await kit.LoadAsync("a")).ShouldBe("replaced");
    }

    [Fact]
    public async Task A_delayed_save_spares_a_later_one_and_a_clock_that_is_behind_still_saves()
    {
        byte[] sent = [];
        await using var watched =
            LossyStream.CreateClient(shared.Cluster.ConnectionString, static () => false, bytes => sent = bytes);
        using var kit = new JournalKit(watched, "delayed-save:");
        await kit.SaveAsync("a", 100, "old");
        var delayed = sent;
        await kit.AskSnapshotsAsync<SaveSnapshotSuccess>(SaveAgain("new"));

        using var socket = new TcpClient();
        await socket.ConnectAsync("127.0.0.1", shared.Cluster[0].Port);
        await socket.GetStream().WriteAsync(delayed);
        using var replies = new StreamReader(socket.GetStream());
        (await replies.ReadLineAsync().WaitAsync(Patience)).ShouldNotBeNull().ShouldNotStartWith("-");

        (await kit.LoadAsync("a")).ShouldBe("new");
        await kit.SaveAsync("a", 100, "behind");
        (await kit.LoadAsync("a")).ShouldBe("behind");
    }

    private static SaveSnapshot SaveAgain(object state) => new(new("a", 100, Noon.AddHours(1)), state);
}
