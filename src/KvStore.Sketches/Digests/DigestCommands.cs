using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;

namespace KvStore.Sketches.Digests;

/// <summary>The commands that write t-digests, with Redis's replies.</summary>
internal static class DigestCommands
{
    /// <summary>Every error begins with this.</summary>
    public const string Prefix = "ERR T-Digest: ";

    private const string Overflow = Prefix + "overflow detected";
    private const string WrongKeyword = Prefix + "wrong keyword";
    private const int DefaultCompression = 100;
    private const int FirstSource = 3;

    public static void Create(ref CommandContext context) => Finish(context.Reply, TryCreate(in context));

    public static void Add(ref CommandContext context) =>
        Finish(context.Reply, Open(in context, 1) is { } digest && TryAdd(in context, digest));

    public static void Merge(ref CommandContext context) => Finish(context.Reply, TryMerge(in context));

    public static void Reset(ref CommandContext context)
    {
        if (Open(in context, 1) is not { } digest)
            return;
        digest.Replace(new(digest.Header.Compression));
        context.Reply.Ok();
    }

    /// <summary>Opens the key at an argument, or replies that it does not exist.</summary>
    public static StoredDigest? Open(ref readonly CommandContext context, int at)
    {
        if (new StoredDigest(in context, at) is { Exists: true } digest)
            return digest;
        context.Reply.Error(Prefix + "key does not exist");
        return null;
    }

    private static void Finish(ReplyWriter reply, bool hasSucceeded)
    {
        if (hasSucceeded)
            reply.Ok();
    }

    private static bool TryCreate(ref readonly CommandContext context)
    {
        if (context.Count is not (2 or 4))
            return context.Refuse(Errors.WrongArity(context.Spec));
        var (digest, compression) = (new StoredDigest(in context, 1), (long)DefaultCompression);
        if (digest.Exists)
            return context.Refuse(Prefix + "key already exists");
        if (context.Count == 4 && Find(in context, 2, "COMPRESSION"u8) is null)
            return context.Refuse(WrongKeyword);
        if (context.Count == 4 && !TryReadCompression(in context, 3, out compression))
            return false;
        if (!new DigestHeader(compression).IsValid)
            return context.Refuse(Prefix + "allocation failed");
        digest.Replace(new(compression));
        return true;
    }

    private static bool TryAdd(ref readonly CommandContext context, StoredDigest digest)
    {
        var values = new double[context.Count - 2];
        for (var i = 0; i < values.Length; i++)
        {
            if (!DoubleText.TryParse(context[2 + i], out values[i]))
                return context.Refuse(Prefix + "error parsing val parameter");
            if (!double.IsFinite(values[i]))
                return context.Refuse(Prefix + "val parameter needs to be a finite number");
        }
        return digest.TryAdd(values) || context.Refuse(Overflow);
    }

    private static bool TryMerge(ref readonly CommandContext context)
    {
        var target = new StoredDigest(in context, 1);
        if (!AsciiInteger.TryParse(context[2], out var count))
            return context.Refuse(Prefix + "error parsing numkeys");
        if (count <= 0)
            return context.Refuse(Prefix + "numkeys needs to be a positive integer");
        if (count > context.Count - FirstSource)
            return context.Refuse(Errors.WrongArity(context.Spec));
        var (end, compression) = (FirstSource + (int)count, 0L);
        var (option, overrides) = (Find(in context, end, "COMPRESSION"u8), Find(in context, end, "OVERRIDE"u8));
        if (option + 1 == context.Count)
            return context.Refuse(Errors.WrongArity(context.Spec));
        if (option is { } at && !TryReadCompression(in context, at + 1, out compression))
            return false;
        if (end < context.Count && (option ?? overrides) is null)
            return context.Refuse(WrongKeyword);
        var keeps = target.Exists && overrides is null;
        List<StoredDigest> sources = keeps ? [target] : [];
        for (var i = FirstSource; i < end; i++)
        {
            if (Open(in context, i) is not { } source)
                return false;
            sources.Add(source);
        }
        if (option is null)
            compression = keeps ? target.Header.Compression : sources.Max(static source => source.Header.Compression);
        if (!new DigestHeader(compression).IsValid)
            return context.Refuse(Prefix + "allocation of destination digest failed");
        if (!target.TryMerge(sources, compression))
            return context.Refuse(Overflow);
        // Redis stores the union as a new value, which does not expire.
        if (context.Keyspace.TryGetExpiry(context[1], out var expiresAtMs) && expiresAtMs != 0)
            context.Keyspace.SetExpiry(context[1], 0);
        return true;
    }

    private static bool TryReadCompression(ref readonly CommandContext context, int at, out long compression) =>
        AsciiInteger.TryParse(context[at], out compression)
            ? compression > 0 || context.Refuse(Prefix + "compression parameter needs to be a positive integer")
            : context.Refuse(Prefix + "error parsing compression parameter");

    private static int? Find(ref readonly CommandContext context, int first, ReadOnlySpan<byte> word)
    {
        while (first < context.Count && !context.Is(first, word))
            first++;
        return first < context.Count ? first : null;
    }
}
