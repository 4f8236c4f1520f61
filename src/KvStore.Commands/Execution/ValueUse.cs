using System.Collections.Frozen;

namespace KvStore.Commands.Execution;

/// <summary>
/// Which values of its keys a command reads, so that the cold ones can be fetched before it runs. A wrong guess only
/// costs time: a value that was not fetched is read while all clients wait.
/// </summary>
internal enum ValueUse
{
    None,
    All,

    /// <summary>Unknown, as for a script. All are fetched if they are few.</summary>
    Some,

    /// <summary>The fields that its arguments name.</summary>
    Fields,

    /// <summary>A string at the byte offset after the key.</summary>
    Offset,

    /// <summary>A string at the bit offset after the key.</summary>
    Bit,

    /// <summary>All, if an option of SET compares or returns the old value.</summary>
    ByOption,

    /// <summary>All, unless it replaces or deletes whole documents.</summary>
    ByPath,

    /// <summary>Those of keys that no argument names. If one is unreadable, a second run does no harm.</summary>
    Unnamed,
}

internal static class ValueUses
{
    private static readonly FrozenDictionary<string, ValueUse> ByName = new (ValueUse Use, string Names)[]
    {
        (ValueUse.None, "del unlink exists type touch ttl pttl expiretime pexpiretime expire pexpire expireat "
            + "pexpireat persist restore put setnx setex psetex mset msetnx msetex strlen object|freq object|idletime "
            + "object|refcount hset hmset hsetnx hsetex hdel hlen hkeys hexists hstrlen httl hpttl hexpiretime "
            + "hpexpiretime"),
        (ValueUse.Some, "append bitfield bitfield_ro hscan hrandfield"),
        (ValueUse.Fields, "hget hmget hgetex hgetdel hincrby hincrbyfloat hexpire hpexpire hexpireat hpexpireat "
            + "hpersist"),
        (ValueUse.Offset, "getrange substr setrange"),
        (ValueUse.Bit, "getbit setbit"),
        (ValueUse.ByOption, "set"),
        (ValueUse.ByPath, "json.set json.mset json.del json.forget"),
        (ValueUse.Unnamed, "sort sort_ro ft.search ft.aggregate ft.tagvals ft.cursor|read ft.dropindex ft.drop"),
    }.SelectMany(static row => row.Names.Split(' ').Select(name => KeyValuePair.Create(name, row.Use)))
        .ToFrozenDictionary(StringComparer.Ordinal);

    public static ValueUse Of(CommandSpec spec) =>
        ByName.TryGetValue(spec.Name, out var use) ? use
        : spec.ExecutesOthers ? ValueUse.Some
        : spec is { HasKeys: true, Group: "string" or "bitmap" or "hyperloglog" or "hash" or "json" or "generic" }
            ? ValueUse.All
            : ValueUse.None;
}
