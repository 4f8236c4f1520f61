using KvStore.Core.Log;
using KvStore.Core.Log.Scrubbing;
using KvStore.Core.Replication.LogItems;

namespace KvStore.Core.Tests.Log;

/// <summary>The background check finds all damage that recovery would, and nothing else.</summary>
public sealed class ScrubberTests
{
    // Shorter than many records.
    private const int SliceBytes = 70;

    private readonly List<LogItem> _memory = [];
    private TestLog _log = null!;
    private Scrubber _scrubber = null!;
    private int _snapshotItems;
    private long _nowMs;

    private MemoryDisk Disk => _log.Disk;

    [Fact]
    public void Writes_snapshots_and_power_cuts_cause_no_alarm()
    {
        for (var seed = 0; seed < 100; seed++)
        {
            Live(new Random(seed), steps: 400);
            RunPasses();
            _scrubber.LastDamage.ShouldBeNull($"seed {seed}");
        }
    }

    [Theory]
    [InlineData("flip")]
    [InlineData("shorten")]
    [InlineData("delete")]
    [InlineData("delete all")]
    public void After_any_damage_the_next_start_has_every_write(string damage)
    {
        var findings = 0L;
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            Live(random, steps: 120);
            Damage(damage, random);

            RunPasses();

            _scrubber.Findings.ShouldBeLessThan(2, $"seed {seed}");
            findings += _scrubber.Findings;
            TestLog.Recover(Disk.PowerLost(random)).Items.ShouldBe(_memory.Select(TestLog.Describe), $"seed {seed}");
        }
        findings.ShouldBeGreaterThan(100);
    }

    [Fact]
    public void The_damage_is_reported_until_a_snapshot_succeeds()
    {
        Live(new Random(1), steps: 50);
        Disk.Remove(LogFormat.SegmentName(_log.Writer.Written.Segment));
        RunUntil(() => _scrubber.NeedsSnapshot);
        Disk.FailSyncOf = "snapshot";

        TakeSnapshot();
        Tick();
        _scrubber.IsDamaged.ShouldBeTrue();
        TakeSnapshot();
        Tick();

        _scrubber.IsDamaged.ShouldBeFalse();
        _scrubber.LastDamage.ShouldEndWith("the file is missing");
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(2_000, 0)]
    [InlineData(500, 5)]
    public void It_waits_for_its_interval_and_limits_its_rate(long intervalMs, int slices)
    {
        Start(new MemoryDisk(), intervalMs);
        _log.Write(TestLog.Mutation(1, valueBytes: 5_000));
        _log.Sync();
        var reads = 0;

        for (var ms = 0; ms < 1_000; ms++)
        {
            _scrubber.Tick(ms);
            reads += Disk.RunOne() ? 1 : 0;
        }

        reads.ShouldBe(slices);
        _scrubber.CheckedBytes.ShouldBeLessThanOrEqualTo(slices * SliceBytes);
    }

    [Fact]
    public void A_file_that_cannot_be_opened_is_replaced_each_time()
    {
        Live(new Random(1), steps: 50);
        for (var findings = 1; findings <= 2; findings++)
        {
            var broken = LogFormat.SegmentName(_log.Writer.Written.Segment);
            Disk.OpenError = name => name == broken ? new IOException("Input/output error", 5) : null;

            RunPasses();

            (_scrubber.Findings, _scrubber.Error).ShouldBe((findings, null));
            Disk.DataFiles.ShouldNotContain(name => name == broken);
        }
    }

    [Fact]
    public void If_no_file_can_be_opened_only_one_snapshot_is_taken()
    {
        Live(new Random(1), steps: 50);
        Disk.OpenError = static _ => new UnauthorizedAccessException("Access denied.");

        RunPasses();

        _scrubber.Findings.ShouldBe(1);
        _scrubber.Error.ShouldEndWith("it can't be opened: Access denied");
    }

    [Fact]
    public void A_lack_of_descriptors_is_not_damage()
    {
        var check = new FileCheck(LogFileKind.Segment, 1, new(TestLog.Replica), SliceBytes);

        Should.Throw<IOException>(() => check.Step(static _ => throw new IOException("Too many open files", 24)));

        check.IsOver.ShouldBeFalse();
    }

    private void Start(MemoryDisk disk, long intervalMs = 1)
    {
        _log = TestLog.Open(disk);
        _memory.RemoveRange(_log.Items.Count, _memory.Count - _log.Items.Count);
        _scrubber = new(disk, _log.Writer, _log.Snapshots, intervalMs) { SliceBytes = SliceBytes };
        disk.Completed = done =>
            (_scrubber.OnDone(done) || _log.Writer.OnDone(done) || _log.Snapshots.OnDone(done)).ShouldBeTrue();
    }

    // Ends with everything synced.
    private void Live(Random random, int steps)
    {
        Start(new MemoryDisk());
        for (var step = 0; step < steps; step++)
        {
            var choice = random.Next(100);
            if (choice < 20 && _log.Writer.CanWrite)
            {
                _memory.Add(TestLog.Mutation(_memory.Count + 1, random.Next(150)));
                _log.Write(_memory[^1]);
            }
            else if (choice < 25)
                _log.Writer.BeginSync();
            else if (choice < 28)
                StepSnapshot();
            else if (choice < 29)
                Start(Disk.PowerLost(random));
            else
                Disk.RunOne();
            Tick();
            _scrubber.LastDamage.ShouldBeNull();
        }
        _log.Snapshots.Abandon();
        Disk.Run();
        _log.Sync();
    }

    private void Damage(string damage, Random random)
    {
        var name = Disk.DataFiles[random.Next(Disk.DataFiles.Count)];
        using var file = Disk.Open(name);
        var bytes = Disk.Read(name);
        var at = random.Next(bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1);
        if (damage == "flip")
            file.Write(at, [(byte)(bytes[at] ^ (1 << random.Next(8)))]);
        else if (damage == "shorten")
            file.Cut(at);
        else
            Disk.DataFiles.Where(other => other == name || damage == "delete all").ToList().ForEach(Disk.Remove);
        if (Disk.Files.Contains(name, StringComparer.Ordinal))
            Disk.Put(name, Disk.Read(name));
    }

    private void StepSnapshot()
    {
        if (_log.Snapshots.CanAppend)
        {
            _log.Snapshots.Complete(_memory.Take(_snapshotItems));
        }
        else if (!_log.Snapshots.IsActive && _log.Writer.CanWrite)
        {
            _snapshotItems = _memory.Count;
            _log.Snapshots.Begin(_log.Writer.Written);
        }
    }

    private void TakeSnapshot()
    {
        do
        {
            StepSnapshot();
            Disk.Run();
        }
        while (_log.Snapshots.IsActive);
    }

    // The first may have begun earlier, and the last checks the repair.
    private void RunPasses()
    {
        for (var passes = _scrubber.Passes + 3; _scrubber.Passes < passes;)
        {
            RunUntil(() => _scrubber.Passes == passes || _scrubber.NeedsSnapshot);
            if (_scrubber.NeedsSnapshot)
                TakeSnapshot();
            Tick();
        }
    }

    private void RunUntil(Func<bool> condition)
    {
        for (var ticks = 0; !condition(); ticks++)
        {
            ticks.ShouldBeLessThan(10_000);
            Tick();
            Disk.Run();
        }
    }

    private void Tick() => _scrubber.Tick(_nowMs += Scrubber.SliceIntervalMs);
}
