using KvStore.Core.Backup;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Tiering;

namespace KvStore.Commands.Tests.Cold;

/// <summary>When commands read from the disk, and what returns to memory.</summary>
public sealed class ColdReadTests : IDisposable
{
    private const int Resident = 20;
    private static readonly string Long = new('v', 1_024);

    private readonly TestStore _store;

    public ColdReadTests()
    {
        var settings = new ReplicaSettings
        {
            Durable = true, ValuesInMemoryBytes = Resident * 1_200, ChunkedAboveBytes = 2_048, PatchedAboveBytes = 512,
        };
        _store = new(settings: settings);
        Ask($"SET s {Long}; SET t {Long}; HSET h f {Long} g {Long} short 1; JSON.SET j $ {{\"a\":\"{Long}\",\"n\":1}}");
        Ask($"SETRANGE c 0 {Long}{Long}{Long}; SETRANGE c 3072 {Long}{Long}x");
        Fill("filler", 2 * Resident);
    }

    private ColdTier Tier => _store.Replica.Cold;

    private ColdFolder Folder => _store.Folder!;

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("EXISTS s; TYPE s; TTL s; EXPIRE s 99; PERSIST s; STRLEN s; SETNX s x; SET s x XX; DEL t", 0)]
    [InlineData("MSET s x t y; MULTI; SET filler0 x; DEL filler1; EXEC; STRLEN c; DEL c j h", 0)]
    [InlineData("HLEN h; HKEYS h; HEXISTS h f; HSTRLEN h f; HGET h short; HSET h f x; HDEL h g", 0)]
    [InlineData("GET s", 1)]
    [InlineData("SET s x GET", 1)]
    [InlineData("APPEND s x", 1)]
    [InlineData("MGET s t missing", 2)]
    [InlineData("MULTI; GET s; HGET h g; EXEC", 2)]
    [InlineData("HMGET h f short", 1)]
    [InlineData("HGETALL h", 2)]
    [InlineData("HSCAN h 0", 2)]
    [InlineData("RENAME h other", 2)]
    [InlineData("JSON.GET j $.n", 1)]
    [InlineData("JSON.NUMINCRBY j $.n 1", 1)]
    [InlineData("GET c", 5)]
    [InlineData("GETRANGE c 1000 1030", 2)]
    [InlineData("SETBIT c 8200 1", 1)]
    [InlineData("RPUSH l s t; SORT l BY * ALPHA LIMIT 0 0", 2)]
    [InlineData("RPUSH l s t c; SORT l ALPHA LIMIT 0 2 GET * STORE other", 6)]
    [InlineData("SADD l h; SORT l BY *->f ALPHA GET *->g GET #", 2)]
    public void A_command_waits_for_only_the_values_that_it_needs_and_never_blocks_the_store(string commands, int reads)
    {
        Ask(commands).ShouldNotContain("-ERR");

        (Tier.Counters.Reads, Tier.Counters.BlockingReads).ShouldBe((reads, 0));
    }

    [Fact]
    public void Other_clients_run_while_one_waits_and_its_pipeline_keeps_its_order()
    {
        Folder.IsStalled = true;

        _store.Send("GET s\nSET s second\nSTRLEN t\nGET t\nGET s\n").ShouldBeEmpty();

        Folder.WaitingReads.ShouldBe(2);
        _store.SendAs(TestStore.Connect(9), "SET t changed\nHGET h short\n").ShouldBe("OK\n1\n");
        Folder.IsStalled = false;
        _store.Resume().ShouldBe($"{Long}\nOK\n7\nchanged\nsecond\n");
    }

    [Fact]
    public void A_write_that_has_waited_for_its_value_also_waits_for_a_log_that_has_filled_meanwhile()
    {
        const int heavyBytes = 200_000;
        var log = _store.Replica.Window.Log;
        Folder.IsStalled = true;
        _store.Resp("APPEND", "s", new('x', heavyBytes)).ShouldBeEmpty();

        log.Report(long.MaxValue / 2);
        Folder.IsStalled = false;

        _store.Resume().ShouldBeEmpty();
        log.Report(0);
        _store.Resume().ShouldBe($":{Long.Length + heavyBytes}\r\n");
    }

    [Fact]
    public void A_key_that_no_argument_of_a_transaction_names_is_read_at_once()
    {
        Ask("RPUSH l 0; MULTI; SORT l GET filler*; EXEC").ShouldContain(Long);

        Tier.Counters.BlockingReads.ShouldBe(1);
    }

    [Fact]
    public void A_backup_that_is_not_exact_waits_for_its_values()
    {
        var (cursor, values) = ("0", 0);
        do
        {
            var page = _store.Resp("KVDATA", "EXPORT", cursor, "FORMAT", $"{BackupFormat.Version}");
            (cursor, values) = (page.Split("\r\n")[2], values + page.Split(Long).Length - 1);
        }
        while (cursor != "0");

        values.ShouldBe(10 + (2 * Resident));
        Tier.Counters.Reads.ShouldBeGreaterThan(Resident);
        Tier.Counters.BlockingReads.ShouldBe(0);
    }

    [Fact]
    public void Neither_a_scan_nor_a_load_displaces_the_values_in_use()
    {
        Fill("old", 10 * Resident);
        Fill("hot", Resident / 2);
        for (var i = 0; i < 10 * Resident; i++)
        {
            ReadHot();
            Ask($"GET old{i}; SET new{i} {Long}");
        }
        var reads = Tier.Counters.Reads;

        ReadHot();

        (reads, Tier.Counters.Reads).ShouldBe((10 * Resident, 10 * Resident));

        void ReadHot()
        {
            PassTime();
            Ask($"MGET {string.Join(' ', Enumerable.Range(0, Resident / 2).Select(static i => $"hot{i}"))}");
        }
    }

    [Fact]
    public void A_value_returns_to_memory_on_its_second_use()
    {
        var cold = Tier.BytesOf("s"u8);
        PassTime();

        Ask("GET s");
        var afterOne = Tier.BytesOf("s"u8);
        PassTime();
        Ask("GET s");

        (cold, afterOne, Tier.BytesOf("s"u8)).ShouldBe((1_024, 1_024, 0));
    }

    [Fact]
    public void A_patched_document_is_logged_whole_so_that_it_can_leave_memory()
    {
        Ask("JSON.NUMINCRBY j $.n 1");
        Tier.BytesOf("j"u8).ShouldBe(0);

        Fill("more", 3 * Resident);

        Tier.BytesOf("j"u8).ShouldBeGreaterThan(1_024);
        Ask("JSON.GET j $.n").ShouldEndWith("[2]");
    }

    [Fact]
    public void The_cold_bytes_follow_deletions_and_rollbacks()
    {
        var before = Tier.Bytes;

        _store.Replica.Scope.BeginTransaction();
        foreach (var key in (string[])["s", "h", "j", "c"])
            _store.Replica.Writes.Delete(System.Text.Encoding.ASCII.GetBytes(key));
        var within = Tier.Bytes;
        _store.Replica.Scope.RollBack();
        _store.Replica.Scope.EndTransaction();

        (before - within, Tier.Bytes).ShouldBe(((9 * 1_024) + 14, before));
        Ask("HGET h g").ShouldEndWith(Long);
        Ask("FLUSHALL");
        Tier.Bytes.ShouldBe(0);
    }

    [Fact]
    public void A_hash_with_a_cold_field_keeps_one_page()
    {
        const int count = 500;
        var before = _store.Replica.Data.Memory.Used;

        for (var i = 0; i < count; i++)
            Ask($"HSET entry{i} absexp -1 sldexp -1 data {Long}{Long}{Long}{Long}");

        ((_store.Replica.Data.Memory.Used - before) / count).ShouldBeLessThan(700);
    }

    [Fact]
    public void No_value_depends_on_a_snapshot_until_that_is_published()
    {
        Fill("many", 100);
        for (var i = 0; i < 3; i++)
            Folder.StepSnapshot();
        Folder.IsSnapshotting.ShouldBeTrue();
        Fill("meanwhile", 2 * Resident);

        Folder.EndSnapshot(isPublished: false);
        ReadAll();
        Folder.Snapshot();
        ReadAll();

        void ReadAll()
        {
            for (var i = 0; i < 100; i++)
                Ask($"GET many{i}").ShouldEndWith(Long);
        }
    }

    private string Ask(string commands) =>
        string.Concat(commands.Split("; ").Select(command => _store.Resp(command.Split(' ')))).TrimEnd();

    private void PassTime() => _store.Replica.Advance(_store.Replica.NowMs + 1_000);

    private void Fill(string prefix, int count)
    {
        PassTime();
        PassTime();
        for (var i = 0; i < count; i++)
            Ask($"SET {prefix}{i} {Long}");
    }
}
