using System.Text;
using KvStore.Protocol.Resp;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

/// <summary>A command that reads an index: here alone, as one group's part, or by joining the parts.</summary>
internal interface IIndexQuery
{
    /// <summary>Its own time limit; 0 if it has none.</summary>
    long TimeoutMs { get; }

    /// <summary>See <see cref="IndexView.NeededFields"/>; null for all.</summary>
    int? NeededFields { get; }

    IEnumerable<Until> Run(IndexView view, bool isPart);

    IEnumerable<Until> Join(QueryRun run, IReadOnlyList<ReadOnlyMemory<byte>> replies);
}

/// <summary>The steps that all queries share. A part's reply is one bulk string.</summary>
/// <typeparam name="T">The result for some of the documents.</typeparam>
internal abstract class IndexQuery<T> : IIndexQuery
{
    private const int BytesPerStep = 64;

    public virtual long TimeoutMs => 0;

    public virtual int? NeededFields => null;

    protected virtual bool HasCursor => false;

    public IEnumerable<Until> Run(IndexView view, bool isPart)
    {
        var (run, results) = (view.Run, new List<T>());
        return Find(view, isPart, results)
            .Concat(run.Finish(budget => isPart ? Encode(results, budget) : Reply(run, results, budget)));
    }

    public IEnumerable<Until> Join(QueryRun run, IReadOnlyList<ReadOnlyMemory<byte>> replies)
    {
        // Decoded strings and rows take several times their bytes.
        run.Keep(4 * replies.Sum(static reply => (long)reply.Length));
        return run.Finish(budget => Reply(run, [.. replies.SelectMany(reply => Decode(reply.Span, budget))], budget));
    }

    public Action<ReplyWriter> Encode(List<T> results, Budget budget)
    {
        using var bytes = new MemoryStream();
        using var to = new BinaryWriter(bytes, Encoding.Latin1);
        results.ForEach(result => Write(to, result, budget));
        var encoded = bytes.GetBuffer().AsMemory(0, (int)bytes.Length);
        return reply => reply.Bulk(encoded.Span);
    }

    public List<T> Decode(ReadOnlySpan<byte> reply, Budget budget)
    {
        budget.Spend(reply.Length / 4);
        RespValues.Read(ref reply, out var encoded, out _);
        using var from = new BinaryReader(new MemoryStream(encoded.ToArray()), Encoding.Latin1);
        var results = new List<T>();
        while (from.BaseStream.Position < encoded.Length)
            results.Add(Read(from));
        return results;
    }

    protected static void WriteOptional(BinaryWriter to, string? text)
    {
        to.Write(text is not null);
        if (text is not null)
            to.Write(text);
    }

    protected static string? ReadOptional(BinaryReader from) => from.ReadBoolean() ? from.ReadString() : null;

    protected abstract IEnumerable<Until> Find(IndexView view, bool isPart, List<T> results);

    protected abstract Action<ReplyWriter> Answer(List<T> results, Budget budget);

    protected abstract void Write(BinaryWriter to, T result, Budget budget);

    protected abstract T Read(BinaryReader from);

    private Action<ReplyWriter> Reply(QueryRun run, List<T> results, Budget budget)
    {
        budget.Spend(run.Bytes / BytesPerStep);
        var write = Answer(results, budget);
        return HasCursor ? write : run.WriteAhead(write, budget);
    }
}
