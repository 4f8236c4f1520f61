using System.Security.Cryptography;
using System.Threading.Channels;
using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Persisting;
using KvStore.Node.Disk;
using KvStore.Node.Log;
using KvStore.Node.Reporting;

namespace KvStore.Node.Tests.Disk;

/// <summary>Starts on a real folder with a flipped bit. The test takes the store's turns, and plays its peer.</summary>
public sealed class FolderRepairTests : NodeSpec
{
    private static readonly ReplicaId Own = new(0x77);

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-repair-").FullName;

    protected override void AfterAll()
    {
        base.AfterAll();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Without_a_peer_that_serves_its_database_the_start_fails_and_changes_nothing()
    {
        var before = await DamageAsync();
        using (var start = Start())
        {
            start.Repair.Hear(Status(start.Generation + 1));
            start.Repair.Hear(Status(start.Generation) with { Ready = false });
            start.Pass(DonorSearch.PatienceMs - 1);

            Should.Throw<DataFolderException>(() => start.Pass(1)).Message.ShouldContain("No peer served");
        }

        Contents(_folder).ShouldBe(before);
        Directory.GetDirectories(_folder).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_repair_that_is_interrupted_after_the_log_was_cut_begins_again_and_keeps_the_files_once()
    {
        var before = await DamageAsync();
        Directory.CreateDirectory(Path.Combine(_folder, "damaged.tmp"));
        await File.WriteAllTextAsync(Path.Combine(_folder, "damaged.tmp", "identity"), "half a copy");

        for (var crashes = 0; crashes <= DamagedFiles.MaxFolders; crashes++)
        {
            using var start = Start();
            (start.Damage is null).ShouldBe(crashes > 0);
            start.Replica.Persistence.NeedsDonor.ShouldBeTrue();
            start.AcceptLoss();
            await start.CutLogAsync();
            start.Pass(DonorSearch.PatienceMs);
        }

        Contents(Directory.GetDirectories(_folder).ShouldHaveSingleItem()).ShouldBe(before);
    }

    [Theory]
    [InlineData("damaged-1", null, 1)]
    [InlineData("damaged.tmp", "damaged-1", 1)]
    [InlineData("damaged-2", "damaged-1", 0)]
    [InlineData("elsewhere", null, 0)]
    public async Task A_repair_of_release_0_4_0_goes_on_with_its_files_unless_they_are_in_doubt(
        string kept, string? older, int found)
    {
        await InterruptAndMoveAsync();
        Directory.Move(Path.Combine(_folder, "moved"), Path.Combine(_folder, kept));
        if (older is not null)
            Directory.CreateDirectory(Path.Combine(_folder, older));
        await File.WriteAllTextAsync(Path.Combine(_folder, KeepDamagedFiles.Marker), "");

        using var start = Start();
        start.AcceptLoss();
        await start.CutLogAsync();

        start.KeptFiles.Count(static name => name == "identity").ShouldBe(found);
    }

    [Theory]
    [InlineData("")]
    [InlineData("damag")]
    [InlineData("\0\0\0\0\0\0\0\0\0")]
    [InlineData("damaged-1")]
    public async Task A_second_repair_goes_on_with_its_own_files_although_its_marker_is_damaged(string marker)
    {
        Directory.CreateDirectory(Path.Combine(_folder, "damaged-1"));
        await InterruptAsync();
        await File.WriteAllTextAsync(Path.Combine(_folder, KeepDamagedFiles.Marker), marker);

        using var start = Start();

        start.KeptFiles.ShouldContain("identity", StringComparer.Ordinal);
    }

    [Fact]
    public async Task A_damaged_marker_does_not_lead_to_the_files_of_an_earlier_repair()
    {
        var earlier = Directory.CreateDirectory(Path.Combine(_folder, "damaged-1"));
        await File.WriteAllTextAsync(Path.Combine(earlier.FullName, "identity"), "");
        await InterruptAsync();
        Directory.Move(Path.Combine(_folder, "damaged-2"), Path.Combine(_folder, "moved"));
        await File.WriteAllBytesAsync(Path.Combine(_folder, KeepDamagedFiles.Marker), new byte[9]);

        Should.Throw<DataFolderException>(() => Start().Dispose()).Message.ShouldContain("Put it back");
    }

    [Fact]
    public async Task The_kept_files_have_both_copies_of_the_identity()
    {
        await InterruptAsync();
        var kept = Path.Combine(_folder, "damaged-1");

        await File.WriteAllTextAsync(Path.Combine(kept, "identity"), "damaged");

        FolderIdentity.Find(kept)!.Replica.ShouldBe(Own);
    }

    [Fact]
    public async Task A_repair_whose_files_were_moved_before_the_merge_asks_for_them()
    {
        await InterruptAndMoveAsync();

        Should.Throw<DataFolderException>(() => Start().Dispose()).Message.ShouldContain("Put it back");
    }

    [Fact]
    public async Task A_folder_that_is_damaged_again_and_again_is_refused()
    {
        await DamageAsync();
        while (DamagedFiles.NextPath(_folder) is { } path)
            Directory.CreateDirectory(path);

        Should.Throw<DataFolderException>(() => Start()).Message.ShouldContain("already repaired 2 times");
    }

    [Fact]
    public async Task A_log_whose_files_cannot_be_kept_is_not_cut()
    {
        var before = await DamageAsync();
        await File.WriteAllTextAsync(Path.Combine(_folder, "damaged.tmp"), "not a folder");
        using var start = Start();
        start.AcceptLoss();

        (await Should.ThrowAsync<DataFolderException>(start.CutLogAsync)).Message.ShouldContain("could not be kept");
        Contents(_folder).ShouldBe(before);
    }

    [Theory]
    [InlineData(0x77UL, "peer")]
    [InlineData(0x78UL, null)]
    public void A_folder_without_a_readable_registry_needs_a_peer_that_has_registered_it(ulong id, string? donor)
    {
        var search = Search();
        var entry = new RegisteredReplica(
            new(id), "node", new(1), Clock: 1, ReplicaId.None, Durable: true, Complete: true, Forgotten: false);

        search.Hear(new RegistryUpdate(new(9), ReplicaRegistry.Begin(5).With(entry)), nowMs: 0);
        search.Hear(Status(generation: 5) with { ReplicaId = new(id) }, nowMs: 0);

        (search.Donors.SingleOrDefault()?.Name).ShouldBe(donor);
    }

    [Fact]
    public void A_peer_that_still_reads_its_folder_extends_the_wait()
    {
        var search = Search();

        search.Hear(Status(generation: 0) with { Ready = false, Complete = true }, nowMs: 1000);

        search.DeadlineMs.ShouldBe(1000 + DonorSearch.PatienceMs);
    }

    [Theory]
    [InlineData(1, 1UL, true)]
    [InlineData(0, 1UL, false)]
    [InlineData(1, 0UL, false)]
    public void Only_an_intact_voter_is_a_witness(int voteChanges, ulong epoch, bool isWitness)
    {
        var search = Search();
        var own = new RegisteredReplica(Own, "node", new(1), 1, ReplicaId.None, true, true, false) { VoteChanges = 1 };
        var peer = own with { ReplicaId = new(9), Name = "peer", Incarnation = new(9), VoteChanges = voteChanges };
        var registry = ReplicaRegistry.Begin(5).With(own).With(peer);
        var status = Status(5) with { ReplicaId = new(9), Registry = registry.Hash, Vote = new(epoch, epoch == 0) };

        search.Hear(new RegistryUpdate(new(9), registry), nowMs: 0);
        search.Hear(status, nowMs: 0);

        search.Survivors.AreEnough.ShouldBe(isWitness);
    }

    private static DonorSearch Search() =>
        new(new FolderSurvey(new SalvageReader([], static _ => null!, Own), Own), "node", startMs: 0);

    private static ReplicaStatus Status(ulong generation) =>
        new(new(9), "member", "peer", Ready: true, Entries: 1, VersionVector.Empty)
        {
            Generation = generation,
            ReplicaId = Own,
        };

    private static string[] Contents(string folder) =>
    [
        .. Directory.GetFiles(folder, "*.kvl").Append(Path.Combine(folder, "identity")).Order(StringComparer.Ordinal)
            .Select(static path => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))),
    ];

    private async Task<string[]> DamageAsync()
    {
        var (disk, settings) = (new FileDisk(_folder), $"kv.durability = on, kv.data-folder = \"{_folder}\"");
        await using (var node = await StartNodeAsync(settings, disk: (disk, disk.Identify(Own).Replica)))
            (await node.TalkAsync("SET name precious\n")).ShouldBe("OK\n");
        await EarlyRecoveryTests.FlipBitAsync(_folder);
        return Contents(_folder);
    }

    private async Task InterruptAsync()
    {
        await DamageAsync();
        using var start = Start();
        start.AcceptLoss();
        await start.CutLogAsync();
    }

    private async Task InterruptAndMoveAsync()
    {
        await InterruptAsync();
        Directory.Move(Path.Combine(_folder, "damaged-1"), Path.Combine(_folder, "moved"));
    }

    private Attempt Start()
    {
        var attempt = new Attempt(new() { Folder = _folder }, new(Logging.GetLogger(Sys, "store")));
        try
        {
            attempt.Recover();
            return attempt;
        }
        catch
        {
            attempt.Dispose();
            throw;
        }
    }

    /// <summary>One process on the folder.</summary>
    private sealed class Attempt : IDisposable
    {
        private readonly Channel<DiskDone> _done = Channel.CreateUnbounded<DiskDone>();
        private readonly DurabilitySettings _settings;
        private readonly FileDisk _disk;
        private readonly WriteAheadLog _log;

        public Attempt(DurabilitySettings settings, RepairLog log)
        {
            _settings = settings;
            _disk = new(settings.Folder) { Completed = done => _done.Writer.TryWrite(done) };
            _log = new(_disk, settings, Replica, TimeProvider.System);
            Repair = new(_disk, settings, Replica, log, hasContacts: true);
        }

        public Replica Replica { get; } = new(new ReplicaSettings { Durable = true }, new(7), 1, "self", Own);

        public FolderRepair Repair { get; }

        public CorruptLogException? Damage { get; private set; }

        public ulong Generation => Replica.Status.Registry.Generation;

        public IReadOnlyList<string> KeptFiles => ((IRepairableDisk)_disk).KeptFiles;

        public void Recover()
        {
            Replica.Advance(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
            Replica.Persistence.IsRecovering = true;
            using var reader = StartupRecovery.CreateReader(_disk, _settings, Replica, TimeProvider.System);
            while (reader.Tail is null)
                StartupRecovery.Replay(reader, Replica);
            Damage = reader.Report.DeferredDamage;
            Repair.Begin(reader.Tail, reader.Report).ShouldBeTrue();
            while (Repair.Step(_log))
            {
            }
        }

        public void AcceptLoss()
        {
            Repair.Hear(Status(Generation));
            Replica.Persistence.Salvage.Question.ShouldNotBeNull();
            Replica.Persistence.Salvage.Accept();
            Repair.Hear(Status(Generation));
        }

        public void Pass(long ms)
        {
            Replica.Advance(Replica.NowMs + ms);
            Repair.Tick(_log);
        }

        public async Task CutLogAsync()
        {
            var writer = _log.Open(Repair.OnKept((await NextAsync()).Error));
            while (!writer.CanWrite)
                writer.OnDone(await NextAsync());
        }

        public void Dispose()
        {
            Repair.Stop();
            _disk.Dispose();
            Replica.Dispose();
        }

        private Task<DiskDone> NextAsync() => _done.Reader.ReadAsync().AsTask().WaitAsync(NodeFixture.Patience);
    }
}
