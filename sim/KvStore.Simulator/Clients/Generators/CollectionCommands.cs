using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Clients.Generators;

/// <summary>
/// Draws commands on lists, sets, sorted sets and streams. Every element is unique, so the checks can follow it, except
/// under the <see cref="Mixed"/> keys, which get every type, deletions and deadlines.
/// </summary>
internal sealed class CollectionCommands(WorkloadPlan plan, Ingredients from)
{
    /// <summary>The prefix of the keys whose elements are not followed.</summary>
    public const string Mixed = "mixed:";

    /// <summary>The one consumer group of each stream.</summary>
    public const string Group = "group";

    /// <summary>The timeout of a command that waits until its client disconnects.</summary>
    private const string Forever = "0";

    private const string MovedPrefix = "moved";

    /// <summary>Enough members for a deletion to drop the collection whole.</summary>
    private const int LargeCount = 1_100;

    private static readonly string[] Names = ["a", "b", "c", "d", "e", "f"];

    private string Moved => from.Tagged(MovedPrefix);

    /// <summary>Whether a key is a destination of moves. Nothing moves on from it.</summary>
    public static bool IsMoved(string key) => key.StartsWith(MovedPrefix, StringComparison.Ordinal);

    /// <summary>Whether a command may wait for an element.</summary>
    public static bool Blocks(string[] command) =>
        command is ["BLPOP" or "BRPOP" or "BLMOVE" or "BZPOPMIN", ..] or [_, "BLOCK", ..];

    /// <summary>Whether a command waits until its client disconnects.</summary>
    public static bool BlocksForever(string[] command) => Blocks(command) && command[^1] == Forever;

    /// <summary>Client 0 never blocks, so that somebody always pushes.</summary>
    public Round DrawRound()
    {
        if (from.Client > 0 && from.Below(6) == 0)
        {
            var command = Blocking();
            return new(RoundKind.Pipeline, [command])
            {
                Patience = BlocksForever(command) ? TimeSpan.FromMilliseconds(from.Below(300)) : null,
            };
        }
        if (from.Below(8) > 0)
            return new(RoundKind.Pipeline, [Draw()]);
        return new((RoundKind)from.Below(3), [Draw(), Draw(), Draw()]);
    }

    /// <summary>Commands on the <see cref="Mixed"/> keys, which clients of all levels write.</summary>
    public Round DrawOnMixed() => from.Below(4) == 0
        ? new((RoundKind)from.Below(3), [OnMixed(MixedKey()), OnMixed(MixedKey()), ["GET", MixedKey()]])
        : new(RoundKind.Pipeline, [OnMixed(MixedKey())]);

    /// <summary>A read of unique elements.</summary>
    public string[] DrawRead() => from.Below(2) == 0 ? ["LRANGE", Queue(), "-3", "-1"] : ["SMEMBERS", Key("pool")];

    private string[] Draw() => from.Below(100) switch
    {
        < 20 => [Pick("LPUSH", "RPUSH"), Queue(), from.Value()],
        < 22 => ["RPUSH", Queue(), from.Value(), from.Value()],
        < 24 => ["RPUSH", Key("inbox:" + Number(plan.Clients)), from.Value()],
        < 36 => [Pick("LPOP", "RPOP"), Queue()],
        < 40 => ["LMOVE", Queue(), Moved, Pick("LEFT", "RIGHT"), Pick("LEFT", "RIGHT")],
        < 43 => ["LPOP", Moved, "2"],
        < 47 => ["SADD", Key("pool"), from.Value()],
        < 51 => ["SPOP", Key("pool")],
        < 56 => ["ZADD", Key("ranked"), Number(10), from.Value()],
        < 60 => [Pick("ZPOPMIN", "ZPOPMAX"), Key("ranked")],
        < 76 => OnStream(),
        _ => OnMixed(MixedKey()),
    };

    // Nobody blocks on queue:2, so no abandoned wait can account for an element that it loses.
    private string[] Blocking() => from.Below(20) switch
    {
        < 6 => [Pick("BLPOP", "BRPOP"), Key(Pick("queue:0", "queue:1")), Seconds()],
        < 8 => ["BLPOP", Key("queue:0"), Key("queue:1"), Seconds()],
        < 11 => ["BLMOVE", Key(Pick("queue:0", "queue:1")), Moved, "LEFT", "RIGHT", Seconds()],
        < 13 => ["BZPOPMIN", Key("ranked"), Seconds()],
        < 14 => ["BLPOP", Key("inbox:" + Ingredients.Text(from.Client)), "4"],
        < 15 => ["BLPOP", Key(Mixed + "0"), "0.1"],
        < 16 => ["XREAD", "BLOCK", "200", "STREAMS", Key("stream:" + Number(2)), "$"],
        _ => ["XREADGROUP", "BLOCK", "200", .. GroupRead()],
    };

    // The ids of stream:1 are a counter, so both sides of a partition choose the same ones.
    private string[] OnStream() => from.Below(16) switch
    {
        < 3 => ["XADD", Key("stream:0"), "*", "f", from.Value()],
        < 6 => ["XADD", Key("stream:1"), "1-*", "f", from.Value()],
        < 8 => ["XGROUP", "CREATE", Key("stream:" + Number(2)), Group, "0", "MKSTREAM"],
        < 12 => ["XREADGROUP", .. GroupRead()],
        < 13 => ["XAUTOCLAIM", Key("stream:" + Number(2)), Group, Consumer(), "500", "0", "COUNT", "2"],
        < 15 => ["XACK", Key("stream:1"), Group, "1-" + Number(40), "1-" + Number(200)],
        _ => ["XTRIM", Key("stream:1"), "MAXLEN", "10"],
    };

    private string[] OnMixed(string key) => from.Below(40) switch
    {
        < 4 => ["SADD", key, Pick(Names), Pick(Names)],
        < 5 => ["SREM", key, Pick(Names)],
        < 10 => ["ZADD", key, Number(10), Pick(Names), Number(10), Pick(Names)],
        < 12 => ["ZINCRBY", key, "3", Pick(Names)],
        < 13 => ["ZREM", key, Pick(Names)],
        < 16 => ["ZRANGE", key, "0", "-1", "WITHSCORES"],
        < 19 => ["RPUSH", key, Pick(Names), Pick(Names)],
        < 20 => ["LINSERT", key, "BEFORE", Pick(Names), Pick(Names)],
        < 21 => ["LSET", key, "0", Pick(Names)],
        < 22 => ["LREM", key, "0", Pick(Names)],
        < 24 => ["XADD", key, "MAXLEN", "3", "*", "f", Pick(Names)],
        < 27 => ["HSET", key, Pick(Names), from.Value()],
        < 28 => ["SET", key, from.Value()],
        < 33 => ["DEL", key],
        < 37 => ["PEXPIRE", key, from.Milliseconds()],
        < 38 => ["PERSIST", key],
        < 39 when plan.Fields && from.Below(4) == 0 =>
            ["SADD", key, .. Enumerable.Range(0, LargeCount).Select(static i => Ingredients.Text(i))],
        _ => ["TYPE", key],
    };

    private string[] GroupRead() =>
        ["GROUP", Group, Consumer(), "COUNT", "2", "STREAMS", Key("stream:" + Number(2)), ">"];

    private string Key(string name) => from.Tagged(name);

    private string MixedKey() => Key(Mixed + Number(Math.Min(plan.Keys, 8)));

    private string Consumer() => "c" + Ingredients.Text(from.Client);

    private string Queue() => Key("queue:" + Number(3));

    private string Seconds() => Pick("0.01", "0.1", "0.5", "1", Forever);

    private string Number(int limit) => Ingredients.Text(from.Below(limit));

    private string Pick(params ReadOnlySpan<string> choices) => choices[from.Below(choices.Length)];
}
