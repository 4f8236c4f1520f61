using System.Text;
using KvStore.Hocon;
using KvStore.Host.RedisConf;

namespace KvStore.Host.Tests.Configuration;

[Trait("Category", FuzzRuns.Category)]
public sealed class RedisConfFuzzTests
{
    private const string Secret = "Zq7Zq7";
    private const string Characters = " \t\r\n\"'\\#$={}[]()*-:,>09axé\u00A0\u2028\uFEFF";

    private static readonly string[] Lines =
    [
        $"requirepass {Secret}", $"masterauth \"{Secret}\"", $"user default on '>{Secret}' ~* (+get ~a)", "port 0",
        $"tls-port 1\ntls-cert-file a\ntls-auth-clients no\ntls-key-file-pass {Secret}", "bind * -::1", "save 1 2",
        "unixsocket \"s\\x01\"", "maxmemory 8589934591gb", "appendonly yes", "appendfilename \"\"", "include d/*",
        "client-output-buffer-limit pubsub 1mb 0 60", "slowlog-max-len 9", "protected-mode no", "aclfile ''", "dir d",
        "databases 64", "loadmodule json.so", "replicaof no one", "timeout 2147483647", "# a comment",
    ];

    [Fact]
    public void Damaged_files_and_flags_are_translated_or_refused_without_their_secrets()
    {
        using var folder = new RedisConfFolder();
        folder.Write("d/a", "hz 1");
        var (random, accepted, runs) = (new Random(TestSeed.Value), 0, FuzzRuns.Of(30_000));
        for (var i = 0; i < runs; i++)
        {
            var text = new StringBuilder(string.Join('\n', random.GetItems(Lines, random.Next(1, 6))));
            for (var edits = random.Next(4); edits > 0; edits--)
            {
                var at = random.Next(text.Length);
                text.Remove(at, random.Next(2)).Insert(at, Characters[random.Next(Characters.Length)]);
            }
            try
            {
                string.Concat(Translate(folder, text.ToString(), asFlags: i % 3 == 0)).ShouldNotContain(Secret);
                accepted++;
            }
            catch (HoconException error)
            {
                error.Message.ShouldNotContain(Secret);
            }
        }
        accepted.ShouldBeInRange(runs / 10, runs * 9 / 10);
    }

    [Fact]
    public void A_quoted_password_reaches_the_node_unchanged()
    {
        using var folder = new RedisConfFolder();
        var random = new Random(TestSeed.Value);
        for (var i = 0; i < FuzzRuns.Of(500); i++)
        {
            var password = $"a{new string(random.GetItems(Characters.AsSpan(), random.Next(20)))}z";
            var quoted = string.Concat(Encoding.UTF8.GetBytes(password).Select(b =>
                b is < 32 or > 126 or (byte)'"' or (byte)'\\' || random.Next(4) == 0 ? $"\\x{b:x2}" : $"{(char)b}"));
            folder.Load($"requirepass \"{quoted}\"").GetString("kv.clients.password").ShouldBe(password);
        }
    }

    private static List<string> Translate(RedisConfFolder folder, string text, bool asFlags)
    {
        var (reader, file) = (new DirectiveReader(), folder.Dir + (asFlags ? "" : text));
        ConfigSyntax.ParseHocon("redis.conf", file).ShouldBeNull();
        reader.AddFile("redis.conf", file);
        var words = asFlags ? text.Split('\n').SelectMany(static line => ("--" + line).Split(' ')) : [];
        foreach (var flag in RedisFlags.Extract(["node", .. words]).Flags)
            reader.Add(flag);
        return RedisConfiguration.Translate(reader, HoconObject.Empty, hasRedisDefaults: true).Warnings;
    }
}
