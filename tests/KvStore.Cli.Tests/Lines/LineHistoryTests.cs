using KvStore.Cli.Lines;

namespace KvStore.Cli.Tests.Lines;

public sealed class LineHistoryTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-history-").FullName;

    private string File => Path.Combine(_folder, "kvstore", "kv-history");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void The_next_session_has_the_lines_of_the_last_one_and_nobody_else_may_read_them()
    {
        var first = new LineHistory(File);
        foreach (var line in (string[])["SET name john", "GET name", "GET name", "", " SET hidden x"])
            first.Add(line);
        new LineHistory(File).Lines.ShouldBe(["SET name john", "GET name"]);
        if (!OperatingSystem.IsWindows())
            System.IO.File.GetUnixFileMode(File).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    [Theory]
    [InlineData("AUTH secret")]
    [InlineData("auth user secret")]
    [InlineData("\"auth\" \"secret\"")]
    [InlineData("ACL \"SETUSER\" john >secret")]
    [InlineData("HELLO 3 AUTH user secret")]
    [InlineData("ACL SETUSER john >secret")]
    [InlineData("CONFIG SET requirepass secret")]
    [InlineData("CONFIG SET primaryauth secret")]
    public void A_password_is_never_kept(string line)
    {
        var history = new LineHistory(File);
        history.Add(line);
        history.Lines.ShouldBeEmpty();
        System.IO.File.Exists(File).ShouldBeFalse();
    }

    [Fact]
    public void Only_the_last_thousand_lines_are_taken_up_and_a_file_that_has_grown_is_cut()
    {
        var first = new LineHistory(File);
        for (var i = 0; i < 2000; i++)
            first.Add($"GET {i}");
        new LineHistory(File).Lines.Count.ShouldBe(1000);
        System.IO.File.ReadAllLines(File).Length.ShouldBe(1000);
        new LineHistory(File).Lines[^1].ShouldBe("GET 1999");
    }

    [Fact]
    public void A_file_that_can_not_be_written_keeps_nobody_from_working()
    {
        var history = new LineHistory(Path.Combine("/proc", "kvstore", "kv-history"));
        history.Add("GET name");
        history.Lines.ShouldBe(["GET name"]);
    }

    [Fact]
    public void It_lies_in_the_users_folder_for_what_programs_remember()
    {
        LineHistory.DefaultPath(static name => name == "XDG_STATE_HOME" ? "/state" : null)
            .ShouldBe(Path.Combine("/state", "kvstore", "kv-history"));
        LineHistory.DefaultPath(static _ => null)
            .ShouldEndWith(Path.Combine(".local", "state", "kvstore", "kv-history"));
    }
}
