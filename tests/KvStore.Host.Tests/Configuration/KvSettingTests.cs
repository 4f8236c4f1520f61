using KvStore.Hocon;
using KvStore.Hosting.Web;
using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

/// <summary>Every <c>kv</c> setting, in every spelling of its type. The defaults give the list and the types.</summary>
public sealed class KvSettingTests
{
    private static readonly Dictionary<string, HoconNode> Defaults =
        Spellings.Leaves(HoconDocument.Parse(NodeSettings.Reference).GetObject("kv"), "kv.").ToDictionary();

    // The host reads the first by itself, the second counts only with a certificate, and the third with a name.
    private static readonly string[] NotInSettings =
        ["kv.cluster.start-alone", "kv.gateway.tls.user-by-common-name", "kv.discovery.founders"];

    // The secret is refused on a command line, whatever its value.
    public static TheoryData<string> All =>
        [.. Defaults.Keys.Except(["kv.cluster.secret", "kv.cluster.accepted-secret"])];

    public static TheoryData<string> Typed => [.. Defaults.Keys.Where(static path => AnotherValue(path).Length > 0)];

    [Fact]
    public void Fractions_units_and_words_that_Akka_NET_lacks_have_their_values()
    {
        Read("kv.limits.memory=1.5g").Node.Replica.MemoryLimitBytes.ShouldBe(1_610_612_736);
        Read("kv.limits.key=64KB").Node.Limits.MaxKeyBytes.ShouldBe(64_000);
        Read("kv.durability=no").Node.Durability.ShouldBeNull();
        Read("kv.log.fsync-interval=20000us").Node.Durability!.FsyncInterval.ShouldBe(TimeSpan.FromMilliseconds(20));
    }

    [Fact]
    public void A_size_in_gb_is_in_gibibytes_as_in_Redis() =>
        Read("kv.limits.memory=4gb").Node.Replica.MemoryLimitBytes.ShouldBe(4L << 30);

    [Theory]
    [MemberData(nameof(Typed))]
    public void Every_spelling_of_a_value_gives_the_same_settings(string path)
    {
        var spellings = AnotherValue(path);
        // Two settings count only with a socket.
        const string Socket = "kv.gateway.unix-socket=kv.sock";
        var expected = Read(Socket, $"{path}={spellings[0]}");
        if (!NotInSettings.Contains(path))
            expected.ShouldNotBe(Read(Socket));
        foreach (var spelling in spellings)
            Read(Socket, $"{path}={spelling}").ShouldBe(expected, spelling);
    }

    [Theory]
    [MemberData(nameof(Typed))]
    public void A_value_of_another_type_is_refused_with_its_place(string path)
    {
        foreach (var wrong in (string[])["banana", "5 apples", "-1", "\"\"", "[1]", "{ a = 1 }"])
            SetOption.ShouldBeRefused($"{path}={wrong}").ShouldContain(path);
    }

    [Theory]
    [MemberData(nameof(All))]
    public void A_setting_may_be_set_to_its_default(string path) =>
        Read($"{path}={(Defaults[path] is HoconScalar text ? $"\"{text}\"" : "[]")}").ShouldBe(Read());

    private static (NodeSettings Node, string Web, bool StartsAlone) Read(params string[] settings)
    {
        var config = SetOption.Load(settings);
        var web = WebSettings.From(config);
        return (NodeSettings.From(config), $"{web?.EndPoint}", config.ReadSwitch("kv.cluster.start-alone"));
    }

    // The spellings of a valid value that is not the default; none for texts and lists.
    private static string[] AnotherValue(string path) => (Defaults[path] as HoconScalar)?.Text switch
    {
        null => [],
        _ when path is "kv.limits.memory" or "kv.limits.buffers" or "kv.limits.values-in-memory" =>
            Spellings.OfSize(3L << 29),
        _ when path is "kv.gateway.unix-socket-mode" => ["660", "0660", "\"660\""],
        _ when path is "kv.bloom.error-rate" => ["0.001", "1e-3", "\"0.001\""],
        _ when path is "kv.consistency.local" => ["reads", "READS", "\"reads\""],
        var text when HoconUnits.ParseBoolean(text) is { } isOn => Spellings.OfSwitch(!isOn),
        var text when int.TryParse(text, provider: null, out var number) => Spellings.OfNumber(number + 1),
        [.., 's'] text when HoconUnits.ParseDuration(text) is { } time =>
            Spellings.OfDuration((decimal)time.TotalMilliseconds + 1500),
        var text when HoconUnits.ParseByteSize(text) is { } bytes => Spellings.OfSize(bytes / 4 * 3),
        _ => [],
    };
}
