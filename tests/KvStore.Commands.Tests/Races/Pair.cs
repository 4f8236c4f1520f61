using KvStore.Commands.Tests.Differential;

namespace KvStore.Commands.Tests.Races;

/// <summary>Sends commands on one connection, and returns their replies.</summary>
internal delegate RespValue[] Pipeline(string[][] commands);

/// <summary>The replies to the two moves of a pair, and the data afterwards.</summary>
internal sealed record Outcome(string First, string Second, string State);

/// <summary>Two moves, and the commands that write the data that they find.</summary>
internal sealed record Pair(string Setup, Move First, Move Second)
{
    private static readonly string[][] Overview =
        Move.Parse("TYPE K; TYPE O; PTTL K; PTTL O; SELECT 1; EXISTS K O; SELECT 0");

    private static readonly string[][] Removal = Move.Parse("SELECT 1; DEL K O; SELECT 0; DEL K O");

    private static readonly string[] Keys = [Move.Key, Move.OtherKey];

    /// <summary>Removes the data of the previous pair, and writes that of this one.</summary>
    public void Prepare(Pipeline server)
    {
        foreach (var reply in server([.. Removal, .. Move.Parse(Setup)]))
            reply.IsError.ShouldBeFalse($"{Setup}: {reply}");
    }

    /// <summary>Prints the types, deadlines and contents of both keys.</summary>
    public static string ReadState(Pipeline server)
    {
        var overview = server(Overview);
        string[][] reads = [.. Keys.SelectMany((key, at) => ReadsOf(key, overview[at].Text))];
        var contents = reads.Length == 0 ? [] : server(reads);
        for (var i = 0; i < reads.Length; i++)
        {
            if (Move.IsHyperLogLog(contents[i]))
                contents[i] = server([["PFCOUNT", reads[i][1]]])[0];
        }
        return $"{Move.Print(Overview, overview)} {Move.Print(reads, contents)}";
    }

    public override string ToString() => $"after [{Setup}]: [{First}] and [{Second}]";

    private static string[][] ReadsOf(string key, string? type) => type switch
    {
        "none" => [],
        "string" => [["GET", key]],
        "TSDB-TYPE" => [["TS.RANGE", key, "-", "+", "LATEST"]],
        "hash" => [["HGETALL", key], ["HPTTL", key, "FIELDS", "3", "f", "g", "new"]],
        "list" => [["LRANGE", key, "0", "-1"]],
        "set" => [["SMEMBERS", key]],
        "zset" => [["ZRANGE", key, "0", "-1", "WITHSCORES"]],
        "CMSk-TYPE" => [["CMS.INFO", key], ["CMS.QUERY", key, "a", "b"]],
        "TopK-TYPE" => [["TOPK.INFO", key], ["TOPK.LIST", key, "WITHCOUNT"]],
        "TDIS-TYPE" => [["TDIGEST.INFO", key], ["TDIGEST.QUANTILE", key, "0", "0.5", "1"]],
        "stream" => [["XRANGE", key, "-", "+"], ["XPENDING", key, "g"], ["XPENDING", key, "h"]],
        "ReJSON-RL" => [["JSON.GET", key]],
        "MBbloomCF" => [["CF.INFO", key], ["CF.MEXISTS", key, "a", "b", "c", "d"]],
        "MBbloom--" => [["BF.INFO", key], ["BF.MEXISTS", key, "a", "b", "c", "d"]],
        _ => throw new InvalidOperationException($"Add the reads for the type {type}."),
    };
}
