using KvStore.Core.Log.Reading;

namespace KvStore.Core.Tests.Log;

public sealed class SalvageReaderTests
{
    private readonly TestLog _log = TestLog.Open(new MemoryDisk());

    public SalvageReaderTests()
    {
        for (var number = 1; number <= 24; number++)
        {
            if (number == 12)
                _log = TestLog.Open(_log.Disk.Killed());
            _log.Write(TestLog.Mutation(number));
            _log.Disk.Run();
        }
    }

    [Fact]
    public void An_intact_log_is_whole_across_seals_and_restarts() => Read(_log.Disk).ShouldBe((0, true));

    [Fact]
    public void A_damaged_byte_costs_at_most_one_record_and_never_goes_unnoticed()
    {
        foreach (var name in _log.Disk.Files)
        {
            for (var at = 0; at < _log.Disk.Read(name).Length; at += 13)
            {
                var (disk, bytes) = (_log.Disk.Killed(), _log.Disk.Read(name));
                bytes[at] ^= 0xff;
                disk.Put(name, bytes);

                Read(disk).ShouldBeOneOf([(0, true), (0, false), (1, false)], $"{name}, offset {at}");
            }
        }
    }

    [Fact]
    public void A_missing_segment_costs_only_its_own_records()
    {
        var losses = _log.Disk.DataFiles.Select(name =>
        {
            var disk = _log.Disk.Killed();
            disk.Remove(name);
            return Read(disk);
        }).ToList();

        losses.Sum(static loss => loss.Lost).ShouldBe(_log.Items.Count);
        losses.ShouldNotContain(static loss => loss.Lost > 0 && loss.IsWhole);
    }

    private (int Lost, bool IsWhole) Read(MemoryDisk disk)
    {
        var sink = TestLog.Recover(new MemoryDisk());
        using var reader = new SalvageReader(disk.Files, disk.Open, new(TestLog.Replica));
        while (!reader.Step(byteBudget: 100, sink))
        {
        }
        sink.Items.ShouldBe(_log.Items.Where(sink.Items.Contains));
        return (_log.Items.Count - sink.Items.Count, reader.IsLogWhole);
    }
}
