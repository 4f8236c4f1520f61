using KvStore.Node.Observation;

namespace KvStore.Node.Tests.Store;

public sealed class ControlGroupTests : IDisposable
{
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("kv-cgroup-");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("0::/system.slice/kv.service", "max", "5000", 5000)]
    [InlineData("0::/system.slice/kv.service", "3000", "5000", 3000)]
    [InlineData("0::/system.slice/kv.service", "max", "max", long.MaxValue)]
    [InlineData("0::/system.slice/other.service", "max", "5000", long.MaxValue)]
    [InlineData("4:memory:/system.slice/kv.service", "3000", "5000", long.MaxValue)]
    public void The_lowest_MemoryHigh_of_the_service_and_its_slices_applies(
        string group, string ofSlice, string ofService, long bytes)
    {
        Write("proc/self/cgroup", group);
        Write("sys/fs/cgroup/system.slice/memory.high", ofSlice);
        Write("sys/fs/cgroup/system.slice/kv.service/memory.high", ofService);

        ControlGroup.MemoryHigh(_root.FullName).ShouldBe(bytes);
    }

    private void Write(string name, string line)
    {
        var file = new FileInfo(Path.Combine(_root.FullName, name));
        file.Directory!.Create();
        File.WriteAllText(file.FullName, line + "\n");
    }
}
