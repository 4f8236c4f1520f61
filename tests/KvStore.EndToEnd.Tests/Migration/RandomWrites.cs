using KvStore.Client;

namespace KvStore.EndToEnd.Tests.Migration;

/// <summary>Writes of all types on a few keys, so that keys often change their type, name and database.</summary>
internal sealed class RandomWrites(Random random, bool hasFieldDeadlines)
{
    // K and L are keys of one slot, D is a database, M a member and N a number. A deadline is soon over, or far away.
    private static readonly string[] Templates =
    [
        "SET K M", "SET K N PX 1", "SET K M EX 3600", "APPEND K M", "INCR K", "SETBIT K N 1", "PFADD K M",
        "HSET K M N", "HDEL K M", "LPUSH K M M", "RPOP K", "LMOVE K L LEFT RIGHT", "SADD K M N", "SPOP K",
        "SUNIONSTORE K K L", "ZADD K N M", "ZPOPMIN K", "XADD K MAXLEN 3 * M N", "XGROUP CREATE K g 0 MKSTREAM",
        "XREADGROUP GROUP g M COUNT 1 STREAMS K >", "XAUTOCLAIM K g M 0 0 COUNT 1", "DEL K", "DEL K", "RENAME K L",
        "COPY K L DB D REPLACE", "MOVE K D", "EXPIRE K 3600", "PEXPIRE K 1", "PERSIST K", "SELECT D",
    ];

    private static readonly string[] FieldTemplates =
        ["HEXPIRE K 3600 FIELDS 1 M", "HPEXPIRE K 1 FIELDS 1 M", "HSETEX K EX 3600 FIELDS 1 M N"];

    private readonly string[] _templates = [.. Templates, .. hasFieldDeadlines ? FieldTemplates : []];

    /// <summary>Many fail, as for a wrong type.</summary>
    public async Task WriteAsync(KvConnection server, int count)
    {
        for (var i = 0; i < count; i++)
        {
            var tag = random.Next(50);
            var words = _templates[random.Next(_templates.Length)].Split(' ').Select(word => word switch
            {
                "K" or "L" => $"{{{tag}}}{random.Next(2)}",
                "D" => $"{5 * random.Next(4)}",
                "M" => $"m{random.Next(4)}",
                "N" => $"{random.Next(100)}",
                _ => word,
            });
            var error = await Record.ExceptionAsync(() => server.SayAsync(string.Join(' ', words)));
            error?.ShouldBeOfType<KvErrorException>();
        }
    }
}
