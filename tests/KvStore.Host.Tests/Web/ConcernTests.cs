using KvStore.Core.Replication.Entries;
using KvStore.Host.Tests.Configuration;
using KvStore.Hosting.Web;
using KvStore.Node.Observation;

namespace KvStore.Host.Tests.Web;

public sealed class ConcernTests
{
    private static NodeStatus Well => Statuses.Well;

    [Theory]
    [InlineData(3, 3, 3, "^$")]
    [InlineData(3, 2, 3, "^$")]
    [InlineData(4, 2, 4, "^problem.*no majority.*restart")]
    [InlineData(1, 1, 3, "^problem.*no majority.*start another")]
    [InlineData(2, 2, 3, "^problem.*but expects 3")]
    [InlineData(2, 2, 1, "^advice.*needs 3")]
    [InlineData(1, 1, 1, "^advice.*needs 3")]
    [InlineData(3, 3, 1, "^advice.*set it to 3")]
    public void Voters_are_counted_against_the_setting(int count, int live, int configured, string found) =>
        Found(new() { Voters = new(count, live, configured) }).ShouldMatch(found);

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public void A_running_node_without_its_vote_is_a_problem_if_the_rest_tolerate_no_failure(int count, bool isAdvice)
    {
        var status = Well with { Upkeep = new() { Voters = new(count, count, count) { LacksOwn = true } } };

        Concerns.All(status).Single(static c => c.Problem.EndsWith("its vote was taken", StringComparison.Ordinal))
            .IsAdvice.ShouldBe(isAdvice);
    }

    [Fact]
    public void Slowed_clients_are_advice_and_the_overview_does_not_name_them_to_every_user()
    {
        var status = Well with { Slowed = [new("memory", 2, ["job@10.0.0.1:5"], []), new("writes", 0, [], [])] };

        Concerns.All(status).Single(c => c.Check == "slowed").Problem
            .ShouldBe("2 clients are slowed by the memory budget: job@10.0.0.1:5 and others");
        Overview.Of(status, TimeSpan.Zero, 0).Advice.Single(c => c.Check == "slowed").Problem
            .ShouldBe("2 clients are slowed by the memory budget");
    }

    [Fact]
    public void The_remedy_for_a_peers_disk_is_neither_a_restart_nor_deleting_keys()
    {
        var found = string.Join('\n', Concerns.Of(Well with
        {
            Data = Well.Data with { Keys = 1, Tombstones = 1_000 },
            Replication = Well.Replication with { Away = [new("n3", 5)] },
            Upkeep = new()
            {
                Capacity = new(BoundKind.Limit, 100, "n1") { UsedBytes = 100 },
                Disks = [new("n3", "the disk of n3 is full", IsFault: true)],
            },
        }));
        found.ShouldMatch("the disk of n3 is full.*\n.*repair the disk of n3");
        found.ShouldNotMatch("restart|delete keys");
    }

    [Theory]
    [InlineData(7200, 9000, "", "^$")]
    [InlineData(7201, 1, "", "^problem.*120 minutes old")]
    [InlineData(-1, 7200, "", "^$")]
    [InlineData(-1, 7201, "", "^problem.*no scheduled backup")]
    [InlineData(1, 1, "disk full", "^problem.*failed: disk full")]
    public void A_backup_is_overdue_after_two_intervals(long age, long uptime, string error, string found) =>
        Found(new() { Backup = new(3600, age, uptime, error) }).ShouldMatch(found);

    [Theory]
    [InlineData(31, "^$")]
    [InlineData(30, "^problem.*expires on 1970-01-01")]
    [InlineData(-1, "^problem.*expired on")]
    public void A_certificate_is_due_a_month_before_its_end(int days, string found) =>
        Found(new() { Certificates = [new("tls", IsIssuer: false, DateTimeOffset.UnixEpoch, TimeSpan.FromDays(days))] })
            .ShouldMatch(found);

    [Theory]
    [InlineData(0, 256, 0)]
    [InlineData(0, 255, 1)]
    [InlineData(500, 1000, 0)]
    [InlineData(500, 999, 1)]
    public void The_disk_needs_room_for_twice_the_data(long dataMb, long freeMb, int problems) => Concerns.Of(Well with
    {
        Data = Well.Data with { Bytes = dataMb << 20, LimitBytes = 0 },
        Upkeep = new() { FreeDiskBytes = freeMb << 20 },
    }).Count.ShouldBe(problems);

    [Fact]
    public void The_remedy_for_an_absent_replica_says_that_the_voters_forget_it() =>
        Concerns.Of(Well with { Replication = Well.Replication with { Away = [new("n3", 1)] } })
            .ShouldHaveSingleItem().ShouldContain("forgets it when");

    [Theory]
    [InlineData(2000, null)]
    [InlineData(1999, true)]
    [InlineData(999, false)]
    public void A_memory_limit_must_fit_the_machine_twice(long machineMb, bool? isAdvice) => (Concerns.All(Well with
    {
        Data = Well.Data with { LimitBytes = 1000 << 20 },
        Upkeep = new() { MachineMemoryBytes = machineMb << 20 },
    }).SingleOrDefault()?.IsAdvice).ShouldBe(isAdvice);

    [Theory]
    [InlineData(BoundKind.Memory, 90, "^$")]
    [InlineData(BoundKind.Memory, 99, "^problem.*99 % of the 100 MiB that the memory of n3 has room for, above which")]
    [InlineData(BoundKind.Disk, 120, "^problem.*120 % of the 100 MiB that the disk of n3 .* get OOM.*enlarge the disk")]
    [InlineData(BoundKind.Limit, 95, "^problem.*95 % of the 100 MiB of kv.limits.memory on n3.*CONFIG SET maxmemory")]
    public void Data_near_a_bound_is_a_problem_that_names_it_and_its_node(BoundKind kind, long usedMb, string found) =>
        Found(new() { Capacity = new(kind, 100 << 20, "n3") { UsedBytes = usedMb << 20 } }).ShouldMatch(found);

    [Theory]
    [InlineData(400, 0)]
    [InlineData(399, 1)]
    public void A_limit_above_the_ceiling_of_the_disks_is_advice(long ceilingMb, int found) => Concerns.All(Well with
    {
        Data = Well.Data with { LimitBytes = 400 << 20 },
        Upkeep = new() { DiskCeilingBytes = ceilingMb << 20, DiskCeilingNode = "n3" },
    }).Count(static concern => concern.IsAdvice && concern.Problem.Contains("the disk of n3")).ShouldBe(found);

    [Fact]
    public void A_distrusted_clock_is_a_problem() =>
        Found(new() { ClockFault = "jumped" }).ShouldMatch("^problem.*NTP");

    [Fact]
    public void No_memory_limit_a_full_cache_and_a_forgotten_replica_are_advice_and_no_warnings()
    {
        NodeStatus[] cases =
        [
            Well with { Data = Well.Data with { LimitBytes = 0 } },
            Well with { Upkeep = new() { Capacity = new(BoundKind.Limit, 9, "n1") { UsedBytes = 9, Evicts = true } } },
            Well with { Replication = Well.Replication with { RecentlyForgotten = ["n3 was forgotten"] } },
        ];
        foreach (var overview in cases.Select(static status => Overview.Of(status, TimeSpan.Zero, 0)))
            (overview.Advice.Count, overview.Warnings.Count, overview.Status.Concerns.Count).ShouldBe((1, 0, 0));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_reports_both_its_certificates_in_the_console_and_in_INFO()
    {
        var folder = Directory.CreateTempSubdirectory("kv-doctor-");
        try
        {
            await using var node = await ApiNode.StartAsync(new TlsFiles(folder.FullName).In("""
                kv.gateway.tls { certificate-path = "{pfx}", password = secret, port = 0 }
                akka.remote.dot-netty.tcp { enable-ssl = true, ssl.certificate { path = "{pfx}", password = secret } }
                """));
            using var client = node.Client();
            string[] texts =
                [await client.RunAsync("INFO doctor"), string.Concat(Concerns.Of(node.Node.Endpoints.Status!))];
            foreach (var text in texts)
                text.ShouldMatch("kv.gateway.tls expires on.*tcp.ssl expires on");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static string Found(UpkeepFigures upkeep) =>
        Concerns.All(Well with { Upkeep = upkeep }).SingleOrDefault() is { } concern
            ? $"{(concern.IsAdvice ? "advice" : "problem")}: {concern.Text}"
            : "";
}
