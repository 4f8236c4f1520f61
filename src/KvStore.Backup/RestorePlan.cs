using KvStore.Client;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Protocol.Text;

namespace KvStore.Backup;

/// <summary>The checks that a restore makes before it changes anything, and what they found.</summary>
/// <param name="File">The backup.</param>
/// <param name="Keys">The number of its keys.</param>
/// <param name="Encoding">How its names are read.</param>
public sealed record RestorePlan(BackupReader File, long Keys, KeyEncoding Encoding)
{
    private const int MaxShownCharacters = 80;
    private const int KeysPerUpdate = 4096;

    /// <summary>Says that the encoding was assumed; null if it is certain.</summary>
    public string? Warning { get; private init; }

    /// <summary>The deletions of a set-aside backup.</summary>
    public IReadOnlyList<(byte[] Name, VersionStamp Version)> Deletions { get; private init; } = [];

    /// <summary>The number of the last entry of each range, counted from 1.</summary>
    internal long[] EndOfRange { get; private init; } = [];

    /// <summary>The key of an entry for an error message.</summary>
    public static string Shown(ReadOnlySpan<byte> name)
    {
        var parsed = StorageKey.Parse(name);
        // The number of a part is no offset.
        var text = EntryText.Of(parsed.Collection == KeyType.Chunks ? parsed.Owner.ToArray() : name);
        return text.Length <= MaxShownCharacters ? text : text[..MaxShownCharacters] + "…";
    }

    /// <summary>Whether an entry has expired by the node's clock.</summary>
    public static bool HasExpired(in EntryRecord record, long nowMs) =>
        record.ExpiresAtMs != 0 && record.ExpiresAtMs <= nowMs;

    /// <summary>Verifies the whole file, and finds the encoding of its keys.</summary>
    /// <param name="file">The backup.</param>
    /// <param name="hasPlainKeys">The user's word on the encoding; null for none.</param>
    /// <param name="report">Is told the number of keys so far, now and then.</param>
    /// <exception cref="BackupException">It is damaged, or the encoding is not the one given.</exception>
    public static RestorePlan Verify(BackupReader file, bool? hasPlainKeys, Action<long> report)
    {
        ArgumentNullException.ThrowIfNull(file);
        ArgumentNullException.ThrowIfNull(report);
        var version = file.Rewind();
        var keys = new BackupKeys(version);
        var entries = 0L;
        var counter = new KeyCounter();
        var ends = new long[RangeSet.Ranges];
        while (file.TryRead(out var record))
        {
            if (record.Kind != RecordKind.Value)
                throw new BackupException($"{file.FileName} has a record that is not a value ({record.Kind})");
            keys.Add(record.Key);
            counter.Add(record.Key);
            ends[RangeOf(record.Key)] = ++entries;
            if (entries % KeysPerUpdate == 0)
                report(counter.Count);
        }
        CheckIndexes(file);
        KeyEncoding? given = hasPlainKeys switch { true => KeyEncoding.Plain, false => keys.Encoded, null => null };
        var encoding = keys.Encoding ?? given ?? keys.Encoded;
        if (given is not null && given != encoding && (!keys.IsIrrelevant || version > BackupFormat.OldestVersion))
        {
            throw new BackupException(
                $"{file.FileName} has {(encoding == KeyEncoding.Plain ? "plain" : "encoded")} keys: leave out "
                + (given == KeyEncoding.Plain ? "--plain-keys" : "--encoded-keys"));
        }
        return new RestorePlan(file, encoding == KeyEncoding.Plain ? entries : counter.Count, encoding)
        {
            Deletions = file.Deletions,
            EndOfRange = ends,
            Warning = (keys.Encoding ?? given) is null
                ? $"{file.FileName} has format 1 and names that begin with the byte 0xFF. They are read as hashes and "
                    + "keys of other databases; if its release had neither, restore it again with --plain-keys"
                : null,
        };
    }

    /// <summary>Checks the format of a node, which might store members as strings, or refuse deletions.</summary>
    /// <param name="limits">Its answer to <c>KVDATA IMPORT CHECK</c>.</param>
    /// <exception cref="BackupException">It is too old.</exception>
    public static void CheckFormat(Reply limits)
    {
        if (limits.Find("backup-format")?.Integer is not >= BackupFormat.Version)
            throw new BackupException("nothing was changed: the cluster is too old for this kv; upgrade it first");
    }

    /// <summary>Checks every entry against the limits of its group. Returns a warning, or null.</summary>
    /// <param name="targets">The groups, which together own every range.</param>
    /// <param name="nowMs">The node's time.</param>
    /// <param name="writesAll">Whether every entry will be written, so that all of them must fit in memory.</param>
    /// <param name="gateway">The node that every entry passes through, if there are several groups.</param>
    /// <param name="pins">The pins, if there are several groups.</param>
    /// <exception cref="BackupException">A node would refuse an entry.</exception>
    public string? CheckLimits(
        IReadOnlyList<RestoreTarget> targets, long nowMs, bool writesAll, RestoreTarget? gateway = null,
        PinTable? pins = null)
    {
        RestoreTarget[] owners =
            [.. Enumerable.Range(0, RangeSet.Ranges).Select(range => targets.First(t => t.Ranges.Contains(range)))];
        pins ??= PinTable.None;
        var pinned = pins.All.ToDictionary(static p => p.Number, p => targets.FirstOrDefault(t => t.Group == p.Group));
        byte[] buffer = [];
        File.Rewind();
        while (File.TryRead(out var record))
        {
            if (HasExpired(record, nowMs))
                continue;
            var name = BackupKeys.StorageKeyOf(record.Key, Encoding, ref buffer);
            var owner = pinned.GetValueOrDefault(pins.NumberOf(name)) ?? owners[RangeOf(name)];
            var refusal = gateway?.RefusalOf(name, record.Value.Length)
                ?? owner.Add(name, record.Value.Length, record.ExpiresAtMs != 0);
            if (refusal is not null)
                throw new BackupException($"nothing was changed: the node would refuse {Shown(name)}: {refusal}");
        }
        var full = targets.Where(target => writesAll && target.Excess is not null).ToList();
        if (full.Find(static target => !target.Evicts) is { } refusing)
            throw new BackupException($"nothing was changed: {refusing.Excess}");
        return full.Count > 0 ? $"{full[0].Excess}: the node will evict some of the keys" : null;
    }

    internal static int RangeOf(ReadOnlySpan<byte> name) => Slot.Of(name) / RangeSet.SlotsPerRange;

    private static void CheckIndexes(BackupReader file)
    {
        try
        {
            // A restore sends these commands with its user's rights.
            if (!file.Indexes.SelectMany(static bytes => StoredCommands.Decode(bytes))
                .All(static words => words[0] is "FT.CREATE" or "FT.ALTER" or "FT.ALIASADD"))
                throw new FormatException("It has a command that defines none.");
        }
        catch (FormatException error)
        {
            throw new BackupException($"{file.FileName} has a damaged search index. {error.Message}");
        }
    }
}
