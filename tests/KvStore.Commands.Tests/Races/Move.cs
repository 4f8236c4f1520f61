using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Tests.Differential;

namespace KvStore.Commands.Tests.Races;

/// <summary>One client's side of a race: a command, or a transaction.</summary>
internal sealed class Move
{
    /// <summary>The keys K and O of the samples. They share a slot.</summary>
    public const string Key = "{race}k", OtherKey = "{race}o";

    private const int HyperLogLogHeaderBytes = 16;

    private const string CompareAndSet =
        "if redis.pcall('GET', KEYS[1]) == ARGV[1] then return redis.call('SET', KEYS[1], ARGV[2]) end return 0";

    private const string Exists = "return redis.call('EXISTS', KEYS[1])";

    /// <summary>Loaded on every server before the races.</summary>
    public static readonly string[][] Definitions =
    [
        ["SCRIPT", "LOAD", CompareAndSet],
        ["SCRIPT", "LOAD", Exists],
        [
            "FUNCTION", "LOAD", "REPLACE", $$"""
            #!lua name=races
            redis.register_function('cas', function(KEYS, ARGV) {{CompareAndSet}} end)
            redis.register_function{function_name='exists', flags={'no-writes'}, callback=function(KEYS) {{Exists}} end}
            """,
        ],
    ];

    private static readonly Dictionary<string, string> Placeholders = CreatePlaceholders();

    private readonly string _text;

    /// <summary>Parses commands with semicolons between them. A WATCH is sent before the race begins.</summary>
    public Move(string text)
    {
        _text = text;
        var all = Parse(text);
        Before = Array.FindAll(all, static command => command[0] == "WATCH");
        Commands = all[Before.Length..];
        Specs = Array.ConvertAll(all, SpecOf);
    }

    public string[][] Before { get; }

    public string[][] Commands { get; }

    public CommandSpec[] Specs { get; }

    public bool MayWrite => Array.Exists(Specs, static spec => spec.MayWrite);

    public static string[][] Parse(string text) =>
    [
        .. text.Split("; ", StringSplitOptions.RemoveEmptyEntries).Select(static command =>
            Array.ConvertAll(command.Split(' '), static word => Placeholders.GetValueOrDefault(word, word))),
    ];

    /// <summary>Prints replies without the parts that may differ between two servers.</summary>
    public static string Print(string[][] commands, RespValue[] replies) =>
        string.Join(' ', commands.Zip(replies, static (command, reply) => Normalize(command[0], reply)));

    public static bool IsHyperLogLog(RespValue reply) =>
        reply.Text?.StartsWith("HYLL", StringComparison.Ordinal) == true;

    public override string ToString() => _text;

    private static RespValue Normalize(string name, RespValue reply) => reply.IsError ? reply : name switch
    {
        "SMEMBERS" or "SPOP" or "SRANDMEMBER" or "SDIFF" or "SINTER" or "SUNION" or "HKEYS" or "HVALS" or "HRANDFIELD"
            or "ZRANDMEMBER" or "KEYS" => reply.Sorted(),
        "HGETALL" => reply.Sorted(2),
        "SSCAN" => reply.Items![1].Sorted(),
        "HSCAN" or "ZSCAN" => reply.Items![1].Sorted(2),
        "TTL" or "PTTL" or "EXPIRETIME" or "PEXPIRETIME" => WithoutTime(reply),
        "HTTL" or "HPTTL" or "HEXPIRETIME" or "HPEXPIRETIME" =>
            reply with { Items = [.. reply.Items!.Select(WithoutTime)] },
        // Its header has a cached count, which the store does not fill.
        _ when IsHyperLogLog(reply) => reply with { Text = reply.Text![HyperLogLogHeaderBytes..] },
        _ => reply,
    };

    // The servers have different clocks, so only whether there is a deadline counts.
    private static RespValue WithoutTime(RespValue time) =>
        time.Text![0] == '-' ? time : time with { Text = "expires" };

    private static CommandSpec SpecOf(string[] command)
    {
        var spec = StoreCommands.Table.Find(Encoding.ASCII.GetBytes(command[0])).ShouldNotBeNull(command[0]);
        return spec.HasSubcommands ? spec.FindSubcommand(Encoding.ASCII.GetBytes(command[1])).ShouldNotBeNull() : spec;
    }

    private static Dictionary<string, string> CreatePlaceholders()
    {
        using var lua = new Interpreters();
        using var store = new TestStore(scripts: lua.Create());
        store.Resp("SET", "k", "restored");
        return new(StringComparer.Ordinal)
        {
            ["K"] = Key,
            ["O"] = OtherKey,
            ["<cas>"] = CompareAndSet,
            ["<exists>"] = Exists,
            ["<cas-sha>"] = Ask(Definitions[0]),
            ["<exists-sha>"] = Ask(Definitions[1]),
            ["<dump>"] = Ask(["DUMP", "k"]),
        };

        string Ask(string[] command)
        {
            using var reply = new StringReader(store.Resp(command));
            return RespValue.Read(reply).Text!;
        }
    }
}
