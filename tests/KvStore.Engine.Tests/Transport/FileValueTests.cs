namespace KvStore.Engine.Tests.Transport;

public sealed class FileValueTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();
    private readonly string _file;
    private DateTime _written = DateTime.UnixEpoch;

    public FileValueTests() => _file = Path.Combine(_folder.FullName, "file");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void What_a_file_holds_is_read_again_when_it_has_changed_and_stays_while_it_can_not_be_used()
    {
        Write("1");
        var reads = 0;
        var failures = new List<Exception>();
        var value = new FileValue<int>([_file], () =>
        {
            reads++;
            return int.Parse(File.ReadAllText(_file));
        })
        {
            Failed = failures.Add,
        };
        (value.Current, value.Current, reads).ShouldBe((1, 1, 1));

        Write("2");
        value.Current.ShouldBe(2);
        Write("not yet");
        (value.Current, value.Current).ShouldBe((2, 2));
        failures.ShouldHaveSingleItem().ShouldBeOfType<FormatException>();

        Write("3");
        value.Current.ShouldBe(3);
    }

    [Fact]
    public void What_a_link_leads_to_is_read_again_when_the_link_leads_elsewhere()
    {
        Write("1");
        var (data, link) = (Path.Combine(_folder.FullName, "data"), Path.Combine(_folder.FullName, "link"));
        _folder.CreateSubdirectory("old");
        _folder.CreateSubdirectory("new");
        foreach (var version in new[] { "old", "new" })
        {
            Write(version);
            File.Move(_file, Path.Combine(_folder.FullName, version, "key"));
        }
        Directory.CreateSymbolicLink(data, "old");
        File.CreateSymbolicLink(link, Path.Combine("data", "key"));
        var value = new FileValue<string>([link], () => File.ReadAllText(link));
        value.Current.ShouldBe("old");
        Directory.Delete(data);
        Directory.CreateSymbolicLink(data, "new");
        value.Current.ShouldBe("new");
    }

    // Two writes may have one time where the system's clock of files ticks slowly.
    private void Write(string text)
    {
        File.WriteAllText(_file, text);
        File.SetLastWriteTimeUtc(_file, _written = _written.AddSeconds(1));
    }
}
