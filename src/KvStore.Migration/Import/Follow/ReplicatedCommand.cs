using KvStore.Client;
using KvStore.Commands.Values.Rdb;
using KvStore.DataTypes.Hashes;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Writing;

namespace KvStore.Migration.Import.Follow;

/// <summary>Turns a command of a replication stream into the one that has the same effect on the target.</summary>
internal static class ReplicatedCommand
{
    /// <summary>Redis's own limit for a string.</summary>
    private const int MaxStringBytes = 512 * 1024 * 1024;

    /// <summary>The name and the first argument, for a message.</summary>
    public static string Describe(KvValue[] words) =>
        words.Length > 1 ? $"{words[0]} {ImportReport.Show(words[1].AsMemory().Span)}" : words[0].ToString();

    /// <summary>Returns null for a command that changes no data. It may change <paramref name="words"/>.</summary>
    /// <param name="words">The command, with its name in upper case.</param>
    /// <exception cref="FailedException">Its effect depends on when it runs.</exception>
    public static KvValue[]? Translate(KvValue[] words) => words[0].ToString() switch
    {
        "PING" or "REPLCONF" or "PUBLISH" or "SPUBLISH" or "PFCOUNT" or "XCFGSET" or "XIDMPRECORD" => null,
        "PEXPIREAT" or "HPEXPIREAT" => HoldAt(words, 2),
        "SET" => HoldOptions(words, 3),
        "HSETEX" or "GETEX" or "INCREX" => HoldOptions(words, 2),
        "MSETEX" => HoldOptions(words, 2 + (2 * CountAt(words, 1))),
        "RESTORE" or "RESTORE-ASKING" when words.Length > 3 => HoldRestored(words),
        "XADD" or "XTRIM" => WithoutForeignOptions(words),
        // Up to 7.0, a source accepts an ID below a deleted one. With this option, so does the target.
        "XSETID" when words.Length > 2 => [.. words[..3], "MAXDELETEDID", "0-0", .. words[3..]],
        var name => IsReplacedByEffects(name) ? throw Inexact(words) : words,
    };

    /// <summary>Since 7.0, a source sends the effects of these commands instead.</summary>
    public static bool IsReplacedByEffects(string name) => name
        is "EXPIRE" or "PEXPIRE" or "EXPIREAT" or "SETEX" or "PSETEX" or "HEXPIRE" or "HPEXPIRE" or "HEXPIREAT"
        or "HGETEX" or "SPOP" or "EVAL" or "EVALSHA" or "FCALL";

    /// <summary>Whether it sets a deadline that counts from the time at which it runs.</summary>
    public static bool HasRelativeExpiry(KvValue[] words) => words[0].ToString() switch
    {
        "EXPIRE" or "PEXPIRE" or "SETEX" or "PSETEX" or "HEXPIRE" or "HPEXPIRE" => true,
        "SET" => HasOption(words, 3, "EX", "PX"),
        "HSETEX" or "HGETEX" or "GETEX" or "INCREX" => HasOption(words, 2, "EX", "PX"),
        "MSETEX" when words.Length > 1 && words[1].TryGetInteger(out var pairs) && pairs is > 0 and < int.MaxValue =>
            HasOption(words, 2 + (2 * pairs), "EX", "PX"),
        "RESTORE" => words.Length > 3 && words[2].ToString() != "0" && !HasOption(words, 4, "ABSTTL"),
        _ => false,
    };

    /// <summary>Whether it uses the idempotent producers of streams, which are left out.</summary>
    public static bool UsesProducers(KvValue[] words) => words[0].ToString() switch
    {
        "XCFGSET" or "XIDMPRECORD" => true,
        "XADD" => StreamOptions(words).Any(static option => option.Name is "IDMP" or "IDMPAUTO"),
        _ => false,
    };

    public static long NumberAt(KvValue[] words, long at) =>
        at < words.Length && words[at].TryGetInteger(out var number) && number >= 0 ? number : throw Inexact(words);

    // The number of pairs that follow.
    private static long CountAt(KvValue[] words, long at) =>
        NumberAt(words, at) is var count && count <= (words.Length - at - 1) / 2 ? count : throw Inexact(words);

    private static FailedException Inexact(KvValue[] words) => new($"the source sent {Describe(words)} "
        + $"{(HasRelativeExpiry(words) ? "with a relative expiry" : "in a form")} that cannot be repeated exactly");

    private static bool HasOption(KvValue[] words, long first, params ReadOnlySpan<string> names)
    {
        for (var at = first; at < words.Length && OptionAt(words, at) is not "FIELDS" and var option; at++)
        {
            if (names.Contains(option))
                return true;
            at += option is "IFEQ" or "IFNE" or "IFDEQ" or "IFDNE" ? 1 : 0;
        }
        return false;
    }

    private static string OptionAt(KvValue[] words, long at) =>
        at < words.Length ? words[at].ToString().ToUpperInvariant() : "";

    private static KvValue[] HoldAt(KvValue[] words, long at)
    {
        // Valkey allows later deadlines of fields.
        var maxMs = words[0].ToString() is "HPEXPIREAT" or "HSETEX" ? FieldArguments.MaxDeadlineMs : long.MaxValue;
        var held = HeldDeadlines.Hold(Math.Min(NumberAt(words, at), maxMs));
        words[at] = held;
        return words;
    }

    private static KvValue[] HoldOptions(KvValue[] words, long first)
    {
        for (var at = first; at < words.Length; at++)
        {
            var option = OptionAt(words, at);
            if (option is "EX" or "PX")
                throw Inexact(words);
            if (option == "EXAT" && NumberAt(words, at + 1) is var seconds)
                (words[at], words[at + 1]) = ("PXAT", 1000 * seconds);
            if (option is "EXAT" or "PXAT")
                HoldAt(words, at + 1);
            at += option switch
            {
                "FIELDS" => 1 + (2 * CountAt(words, at + 1)),
                "IFEQ" or "IFNE" or "IFDEQ" or "IFDNE" => 1,
                _ => 0,
            };
        }
        return words;
    }

    private static KvValue[] HoldRestored(KvValue[] words)
    {
        var payload = words[3].AsMemory().Span;
        DumpFormat format = DumpPayload.IsSound(payload) ? new(payload[0], DumpPayload.VersionOf(payload)) : default;
        if (HashDump.CanRead(format))
        {
            var fields = new List<(byte[] Name, byte[] Value, long DeadlineMs)>();
            var input = new ByteCursor(payload[1..^DumpPayload.FooterBytes]);
            HashDump.Read(format, ref input, new DumpBudget(MaxStringBytes), (name, value, ms) =>
                fields.Add((name.ToArray(), value.ToArray(), ms == 0 ? 0 : HeldDeadlines.Hold(ms))));
            if (!input.HasFailed && fields.Exists(static field => field.DeadlineMs != 0))
                words[3] = HashDump.PayloadOf(fields).ToArray();
        }
        return NumberAt(words, 2) == 0 ? words
            : Enumerable.Range(4, words.Length - 4).Any(at => OptionAt(words, at) == "ABSTTL") ? HoldAt(words, 2)
            : throw Inexact(words);
    }

    // The source makes an approximate trim exact, but leaves its LIMIT in, which only a replica may ignore.
    private static KvValue[]? WithoutForeignOptions(KvValue[] words)
    {
        var (kept, end) = (words.Take(2).ToList(), 2);
        foreach (var (name, length) in StreamOptions(words))
        {
            if (name is not ("LIMIT" or "IDMP" or "IDMPAUTO"))
                kept.AddRange(words.Skip(end).Take(length));
            end += length;
        }
        // The source also sends a duplicate that it has rejected. Only that has no ID.
        return OptionAt(words, end) == "*" && UsesProducers(words) ? null : [.. kept, .. words.Skip(end)];
    }

    // The options of XADD and XTRIM, with their number of words.
    private static IEnumerable<(string Name, int Length)> StreamOptions(KvValue[] words)
    {
        for (var at = 2; LengthAt(at) is > 0 and var length; at += length)
            yield return (OptionAt(words, at), length);

        int LengthAt(int at) => OptionAt(words, at) switch
        {
            "NOMKSTREAM" or "KEEPREF" or "DELREF" or "ACKED" => 1,
            "LIMIT" or "IDMPAUTO" => 2,
            "MAXLEN" or "MINID" => OptionAt(words, at + 1) is "=" or "~" ? 3 : 2,
            "IDMP" => 3,
            _ => 0,
        };
    }
}
