using KvStore.Core.Log;
using KvStore.Core.Log.Retention;
using KvStore.Node.Disk;

namespace KvStore.Node.Tests.Disk;

/// <summary>
/// Three spans of 100 bytes a file: segment 1, replaced at time 10; snapshot 1 with segments 2 and 4, at 20; and
/// snapshot 2 with segment 5, at 30. Segment 3 was a spare at a restart.
/// </summary>
public sealed class PruningTests : IDisposable
{
    private readonly string _path = Directory.CreateTempSubdirectory("kv-pruning-").FullName;
    private readonly HistoryFolder _folder;

    public PruningTests()
    {
        _folder = new(_path, new(_path));
        (string, long, long?)[] files =
        [
            ("l1", 0, 10), ("s1", 2, 20), ("l2", 1, 20), ("l4", 2, 20), ("s2", 5, 30), ("l5", 4, 30),
            ("s3", 6, null), ("l6", 5, null), ("l7", 6, null),
        ];
        foreach (var (file, before, keptAtMs) in files)
            Add(file, before, keptAtMs);
    }

    public void Dispose() => Directory.Delete(_path, recursive: true);

    [Theory]
    [InlineData(10, 0, 600, "l1 l2 l4 l5 s1 s2", 0)]
    [InlineData(11, 0, 600, "l2 l4 l5 s1 s2", 0)]
    [InlineData(21, 0, 600, "l5 s2", 0)]
    [InlineData(31, 0, 600, "", 0)]
    [InlineData(0, 499, 600, "l5 s2", 2)]
    [InlineData(0, 0, 599, "l2 l4 l5 s1 s2", 1)]
    [InlineData(0, 600, -1, "", 3)]
    public void Whole_spans_are_pruned_oldest_first(long sinceMs, long maxBytes, long room, string left, int evicted)
    {
        Pruning.Run(_folder, new(1), new(sinceMs, maxBytes, room)).Evicted.ShouldBe(evicted);
        ShouldKeep(left);
    }

    [Theory]
    [InlineData("l4", "l1 l2 l5 s1 s2")]
    [InlineData("l5", "l1 l2 l4 s1")]
    [InlineData("s2", "l1 l2 l4 l5 s1")]
    public void A_lost_file_costs_only_the_files_that_no_base_leads_to(string lost, string left)
    {
        _folder.Delete([NameOf(lost)]);
        Pruning.Run(_folder, new(1), new(0, 0, long.MaxValue));
        ShouldKeep(left);
    }

    [Fact]
    public void The_base_before_a_lost_snapshot_stays_for_as_long_as_that_would_have()
    {
        _folder.Delete([NameOf("s2")]);
        Pruning.Run(_folder, new(1), new(21, 0, long.MaxValue)).OldestMs.ShouldBe(30);
        ShouldKeep("l2 l4 l5 s1");
    }

    [Fact]
    public void Files_of_another_folder_or_of_a_later_state_are_deleted()
    {
        Add("l2", 1, 20, replica: 2);
        Add("l8", 7, 40);
        Add("s4", 8, 40);
        Pruning.Run(_folder, new(1), new(0, 0, long.MaxValue));
        ShouldKeep("l1 l5 s2");
    }

    [Fact]
    public void A_damaged_header_of_the_current_snapshot_costs_no_history()
    {
        File.WriteAllText(Path.Combine(_path, NameOf("s3")), "damage");
        Pruning.Run(_folder, new(1), new(0, 0, long.MaxValue)).OldestBase.ShouldBe(NameOf("l1"));
        ShouldKeep("l1 l2 l4 l5 s1 s2");
    }

    [LinuxFact]
    public void A_large_snapshot_from_before_a_flush_raises_the_automatic_limit()
    {
        Add("s2", 5, 30, length: 2 * Pruning.AutomaticBytes);
        Pruning.Run(_folder, new(1), new(0, 0, long.MaxValue));
        ShouldKeep("l1 l2 l4 l5 s1 s2");
    }

    private static string NameOf(string file) =>
        file[0] == 'l' ? LogFormat.SegmentName(file[1] - '0') : LogFormat.SnapshotName(file[1] - '0');

    private void ShouldKeep(string files)
    {
        var kept = _folder.List().Where(static file => file.KeptAtMs is not null).ToList();
        kept.Select(static file => file.Name)
            .ShouldBe(files.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(NameOf), ignoreOrder: true);
        _folder.Bytes.ShouldBe(kept.Sum(static file => file.Length));
        Directory.GetFiles(_path).Length.ShouldBe(3);
    }

    private void Add(string file, long before, long? keptAtMs, ulong replica = 1, long length = 100)
    {
        var kind = file[0] == 'l' ? LogFileKind.Segment : LogFileKind.Snapshot;
        using (var stream = File.Create(Path.Combine(_path, NameOf(file))))
        {
            stream.Write(new LogHeader(kind, file[1] - '0', new(replica), new(before, 0)).ToArray());
            stream.SetLength(length);
        }
        if (keptAtMs is { } nowMs)
            _folder.Keep(NameOf(file), nowMs);
    }
}
