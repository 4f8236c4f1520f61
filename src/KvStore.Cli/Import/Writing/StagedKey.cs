using System.Text;
using KvStore.Cli.Errors;
using KvStore.Cli.Import.Records;
using KvStore.Client;

namespace KvStore.Cli.Import.Writing;

/// <summary>
/// A large collection that is built under a temporary name in its key's slot, and renamed when it is complete. So no
/// client sees a part of it, and what an interrupted import leaves behind expires.
/// </summary>
internal sealed class StagedKey
{
    private const long LifetimeMs = 10 * 60 * 1000;
    private const int MaxPrefixBytes = 64;

    /// <summary>RENAME copies each member. A node manages several times this many in a second.</summary>
    private const double RenamedPerSecond = 50_000;

    private static readonly TimeSpan LeastPatience = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>For each slot, a number that has this slot as a hash tag.</summary>
    private static readonly Lazy<int[]> Tags = new(FindTags);

    private readonly CommandPipeline _pipeline;
    private readonly ImportReport _report;
    private readonly byte[] _key;
    private readonly byte[] _name;
    private long _members;
    private bool _isCreated;
    private string? _skipReason;

    public StagedKey(CommandPipeline pipeline, ImportReport report, byte[] key)
    {
        (_pipeline, _report, _key) = (pipeline, report, key);
        // It starts like the key, so that a user who is limited to a prefix may write it.
        byte[] prefix = [.. key.TakeWhile(static b => b != '{').Take(MaxPrefixBytes)];
        var slot = KeySlot.Of(key);
        var tag = Tags.Value[slot];
        _name = [.. prefix, .. Encoding.ASCII.GetBytes($":kv-import:{Guid.NewGuid():N}{{{tag}}}")];
    }

    /// <summary>Sends a command that adds <paramref name="members"/>. The words follow the key.</summary>
    public void Write(ReadOnlySpan<byte> command, IReadOnlyList<byte[]> words, int members)
    {
        _pipeline.Begin(command, _name, words.Count, OnWritten);
        foreach (var word in words)
            _pipeline.Add(word);
        // An entry of a stream is a command of its own, and too small to renew the expiry each time.
        if (!_isCreated || members != 1 || _members % 1024 == 0)
            Renew();
        _members += members;
        _pipeline.SendIfFull();
    }

    /// <summary>Gives the collection its name. Returns null, or the reason why it was discarded instead.</summary>
    public string? Commit(long? expiresAtMs, bool replaces)
    {
        Renew();
        _pipeline.Drain();
        if (_skipReason is not null)
        {
            Discard();
            return _skipReason;
        }
        if (expiresAtMs is { } deadline)
        {
            _pipeline.Begin("PEXPIREAT"u8, _name, 1, OnRenewed);
            _pipeline.Add(deadline);
        }
        else
        {
            _pipeline.Begin("PERSIST"u8, _name, 0, OnRenewed);
        }
        Reply? renamed = null;
        _pipeline.Begin(replaces ? "RENAME"u8 : "RENAMENX"u8, _name, 1, (_, reply) => renamed = reply);
        _pipeline.Add(_key);
        var allowance = TimeSpan.FromSeconds(_members / RenamedPerSecond);
        _pipeline.Drain(allowance);
        // A node that is busy with a long rename looks silent to the one that forwarded it.
        if (renamed!.Bytes.Span.StartsWith("TIMEOUT"u8) && DisappearsWithin(allowance + LeastPatience))
            return null;
        Discard();
        OnRenamed(renamed);
        return _skipReason;
    }

    public void Discard() => _pipeline.Begin("DEL"u8, _name, 0, static (_, _) => { });

    private static int[] FindTags()
    {
        var tags = new int[KeySlot.Count];
        for (int tag = 1, missing = tags.Length; missing > 0; tag++)
        {
            ref var found = ref tags[KeySlot.Of(tag)];
            if (found == 0)
                (found, missing) = (tag, missing - 1);
        }
        return tags;
    }

    // XX fails if the key has expired or was evicted meanwhile, even if a later chunk has created it again.
    private void Renew()
    {
        _pipeline.Begin("PEXPIRE"u8, _name, _isCreated ? 2 : 1, OnRenewed);
        _pipeline.Add(LifetimeMs);
        if (_isCreated)
            _pipeline.Add("XX"u8);
        _isCreated = true;
    }

    private void OnWritten(RecordKey staged, Reply reply)
    {
        _skipReason ??= ImportTarget.SkipReasonOf(reply);
        if (_skipReason is null)
            CommandPipeline.Require(new RecordKey(staged.Database, _key), reply);
        // Only XCLAIM answers with an array.
        if (reply is { Kind: ReplyKind.Array, Items.Count: 0 })
            _report.LostPendingEntries++;
    }

    private void OnRenewed(RecordKey staged, Reply reply)
    {
        OnWritten(staged, reply);
        if (_skipReason is null && reply.Integer == 0)
        {
            throw new FailedException(
                $"the temporary key {Encoding.UTF8.GetString(_name)} expired or was evicted before it was complete");
        }
    }

    private bool DisappearsWithin(TimeSpan time)
    {
        for (var left = time; left > TimeSpan.Zero; left -= PollInterval)
        {
            if (_pipeline.Ask("EXISTS"u8, _name) is { Kind: ReplyKind.Integer, Integer: 0 })
                return true;
            Thread.Sleep(PollInterval);
        }
        return false;
    }

    private void OnRenamed(Reply reply)
    {
        if (reply.IsError && reply.Bytes.Span.SequenceEqual("ERR no such key"u8))
            _skipReason = SkipReason.Expired;
        else if (reply is { Kind: ReplyKind.Integer, Integer: 0 })
            _skipReason = SkipReason.Exists;
        else
            OnWritten(default, reply);
    }
}
