using System.Text;
using KvStore.Migration.Import.Records;

namespace KvStore.Cli.Tests.Import.Redis;

/// <summary>Files without a checksum, written here byte by byte, for cases that the fixtures do not have.</summary>
public sealed class RdbRecordTests
{
    private const string Key = "\0\u0001k\u0001v";

    [Theory]
    [InlineData("", "byte 0: the file is empty")]
    [InlineData("\u001F\u008B\u0008", "byte 0: the file is compressed with gzip")]
    [InlineData("*2\r\n$6\r\nSELECT\r\n", "byte 0: this is part of an append-only file")]
    [InlineData("REDIS0010\u00FA\u0008aof-base\u00C0\u0001", "byte 9: this is part of an append-only file")]
    [InlineData("REDIS0009\u00FA\u000Caof-preamble\u00C0\u0001", "byte 9: this is part of an append-only file")]
    [InlineData("key,value\n", "byte 0: this is not an RDB file")]
    [InlineData("REDIS0016", "byte 5: RDB version 16 is newer")]
    [InlineData("VALKEY082", "byte 6: RDB version 82 is newer")]
    [InlineData("REDIS0000", "byte 5: RDB version 0 is older")]
    [InlineData("REDIS0004" + Key, "byte 14: the file ends inside")]
    [InlineData("REDIS0005\u00FF", "byte 10: the file ends inside")]
    [InlineData("REDIS0003\t\u0001h\u0004\u00FE\u0001f\u00FF\u00FF", "byte 17: the record that starts at byte 9")]
    [InlineData("REDIS0003\t\u0001h\u0005\u0002\0\0\0\u00FF\u00FF", "byte 18: the record that starts at byte 9")]
    [InlineData("VALKEY080\u00F3", "byte 9: Valkey saved this file during a slot migration")]
    [InlineData("VALKEY080\u0018", "byte 9: unknown record type 24")]
    [InlineData("REDIS0010\u00F6", "byte 9: a function in the format of")]
    [InlineData("REDIS0008\u0006", "byte 9: a module's value in the format of")]
    [InlineData("REDIS0010\0\u0001k\u00C7", "byte 13: the record that starts at byte 9 is damaged")]
    public async Task A_file_that_cannot_be_read_is_refused_with_the_place_and_the_cause(string file, string error) =>
        (await RdbFixtureTests.RefusalAsync(Encoding.Latin1.GetBytes(file))).ShouldStartWith(error);

    [Theory]
    [InlineData("\u0080\u0010\0\0\0")]
    [InlineData("\u0081\u00FF\u00FF\u00FF\u00FF\u00FF\u00FF\u00FF\u00FF")]
    [InlineData("\u00C3\u0002\u0080\u0010\0\0\0")]
    [InlineData("\u00C3\u0080\u0010\0\0\0\u0080\u0010\0\0\0")]
    public async Task A_damaged_length_is_refused_before_it_is_allocated(string length)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();

        (await RdbFixtureTests.RefusalAsync(FileOf($"\0\u0001k{length}"))).ShouldNotBeNull();

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(1024 * 1024);
    }

    [Fact]
    public async Task An_idle_time_applies_to_the_next_key_only()
    {
        using var server = new StoreServer();

        var file = FileOf($"\u00F8\u0021{Key}\u00F8\u0022\u0002\u0001s\u0001\u0001m\0\u0001n\u0001v");
        (await server.ImportAsync(file, "--format", "rdb")).ShouldBe(0);

        "k s n".Split(' ').Select(key => server.Call("OBJECT", "IDLETIME", key).Integer).ShouldBe([33, 34, 0]);
    }

    [Fact]
    public async Task A_frequency_is_imported_with_its_key()
    {
        using var server = new StoreServer();
        string[] sent = [];
        server.Intercept = words => (sent = words)[0] == "RESTORE" ? "+OK\r\n" : null;

        (await server.ImportAsync(FileOf($"\u00F9\u00C8{Key}"), "--format", "rdb", "--replace")).ShouldBe(0);

        sent[4..].ShouldBe(["ABSTTL", "FREQ", "200", "REPLACE"]);
    }

    [Fact]
    public async Task Search_indexes_are_reported_as_not_imported() =>
        (await RecordedKeys.OfFileAsync(FileOf("\u00F7\u0081\u007E\u00DF\u00E2\u009D\u00D7\u00B1\u00D0\u0000\0")))
            .ShouldBe([$"0/ft_index0 skipped: {SkipReason.SearchIndexes}"]);

    [Fact]
    public async Task Data_of_modules_is_skipped_and_an_expiry_in_seconds_applies_to_one_key()
    {
        const string data = "\u0001\u0007\u0002\u0007\u0003four\u0004eight123\u0005\u0002xy\0";
        const string vectorSet = "\u0081\u00BD\u00E7\u002D\u00A2\u00BB\u001E\u00B4\0";

        var lines = await RecordedKeys.OfFileAsync(
            FileOf($"\u00F7{vectorSet}{data}\u00FD\u0002\0\0\0\u00F3\u0001name{data}{Key}{Key}"));

        lines.ShouldBe([$"0/vectorset skipped: {SkipReason.ModuleState}", "0/k@2000 String v", "0/k String v"]);
    }

    [Theory]
    [InlineData("\0\u0001a", "")]
    [InlineData("\u0001\u0001a\u0002", "\u0001x")]
    [InlineData("\u0012\u0001a\u0001\u0002", "")]
    [InlineData("\u000F\u0001a\u0001\u0010sixteen byte id.", "\u0001\u0001\u0001\0")]
    public async Task A_key_with_a_string_beyond_the_limit_is_skipped_without_loading_it(string start, string end)
    {
        var file = FileOf($"{start}\u0080\0\u0020\0\0{new string('x', 2 * 1024 * 1024)}{end}{Key}");
        var before = GC.GetAllocatedBytesForCurrentThread();

        var lines = await RecordedKeys.OfFileAsync(file);

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(1024 * 1024);
        lines.ShouldBe([$"0/a skipped: {SkipReason.ValueTooLong}", "0/k String v"]);
    }

    [Fact]
    public async Task The_records_of_Redis_Enterprise_are_skipped_and_leave_the_expiry_with_its_key()
    {
        var lines = await RecordedKeys.OfFileAsync(
            FileOf($"\u0079\u007F\u00FF\u00FD\u0002\0\0\0\u006B\u0080\0\u0001\0\0{Key}\u006B\u0005{Key}"));

        lines.ShouldBe(["0/k@2000 String v", "0/k String v"]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    public async Task A_stream_with_a_wrong_stored_length_has_the_entries_that_it_contains(int storedLength)
    {
        var payload = LargeKeyTests.StreamWithRepeatedId(2, repeated: 1);
        var value = payload[1..^LargeKeyTests.DumpFooterBytes];
        // Three IDs, the entries added and the number of groups follow the length: eight numbers of nine bytes.
        value[^73].ShouldBe<byte>(3);
        value[^73] = (byte)storedLength;

        var lines = await RecordedKeys.OfFileAsync(FileOf($"\u0013\u0001x{Encoding.Latin1.GetString(value)}"));

        lines.ShouldBe(["0/x Stream 1-0 f v,1-0 f v,2-0 f v,last 2-0 added 3 deleted 0-0"]);
    }

    [Fact]
    public async Task Keys_and_values_survive_the_refills_of_the_buffer()
    {
        var values = Enumerable.Range(0, 6).Select(static i => new string((char)('a' + i), i * 0x8000)).ToList();
        var records = values.Select(static (value, i) =>
            $"\0\u0001{i}\u0080\0{(char)(value.Length >> 16)}{(char)((value.Length >> 8) & 0xFF)}\0{value}");

        var lines = await RecordedKeys.OfFileAsync(FileOf(string.Concat(records)));

        lines.ShouldBe(values.Select(static (value, i) => $"0/{i} String {value}"));
    }

    [Theory]
    [InlineData(1, '\u0002')]
    [InlineData(4, '\u00FE')]
    public async Task An_old_file_has_zipmaps_and_no_checksum(int version, char count)
    {
        var value = new string('x', 256);
        var map = $"{count}\u0001a\u0001\u00021\u00FF\u00FF\u0001b\u00FE\0\u0001\0\0\0{value}\u00FF";
        var file = $"REDIS000{version}\t\u0001h\u0041{(char)(map.Length - 256)}{map}{Key}\u00FF";

        var lines = await RecordedKeys.OfFileAsync(Encoding.Latin1.GetBytes(file));

        lines.ShouldBe([$"0/h Hash a=1,b={value}", "0/k String v"]);
    }

    private static byte[] FileOf(string records) =>
        Encoding.Latin1.GetBytes($"REDIS0014{records}\u00FF\0\0\0\0\0\0\0\0");
}
