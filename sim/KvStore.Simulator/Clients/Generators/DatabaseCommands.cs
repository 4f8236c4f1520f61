using System.Globalization;
using System.Text;
using KvStore.Core.Storage;

namespace KvStore.Simulator.Clients.Generators;

/// <summary>
/// Draws writes and flushes in databases other than the first. They are scripts, whose SELECT does not outlast them.
/// Nobody reads those keys: the invariants about replicas and acknowledged writes judge them.
/// </summary>
internal static class DatabaseCommands
{
    private const string InDatabase = "redis.call('SELECT', table.remove(ARGV, 1)) return redis.call(unpack(ARGV))";

    private static readonly string[] Databases = ["1", "2"];

    public static string[] Draw(Ingredients of) =>
        ["EVAL", InDatabase, "0", Databases[of.Below(Databases.Length)], .. DrawCall(of)];

    /// <summary>The command that one of these runs in its database; any other command as it is.</summary>
    public static string[] Unwrap(string[] command) => command is [_, InDatabase, _, _, .. var call] ? call : command;

    /// <summary>The storage key and the value that a command writes, if it is one of these.</summary>
    public static (string Key, string Value)? WriteOf(string[] command)
    {
        if (command is not [_, InDatabase, _, var number, "SET" or "HSET", var key, .. var fields, var value])
            return null;
        var (database, bytes) = (int.Parse(number, CultureInfo.InvariantCulture), Encoding.Latin1.GetBytes(key));
        var name = fields is [var field]
            ? new StorageKey(database, bytes, KeyType.Hash, Encoding.Latin1.GetBytes(field))
            : new StorageKey(database, bytes);
        return (Encoding.Latin1.GetString(name.ToArray()), value);
    }

    private static string[] DrawCall(Ingredients of)
    {
        var key = $"other:{Ingredients.Text(of.Below(8))}";
        return of.Below(20) switch
        {
            < 2 => ["FLUSHDB"],
            < 4 => ["DEL", key],
            < 6 => ["PEXPIRE", key, Ingredients.Text(of.Below(4_000) + 1)],
            < 12 => ["HSET", key, $"f{Ingredients.Text(of.Below(4))}", of.Value()],
            _ => ["SET", key, of.Value()],
        };
    }
}
