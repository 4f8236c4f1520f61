using System.Text;
using KvStore.Search.Aggregation;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

internal enum FetchKind : byte
{
    /// <summary>The first hits in the plan's order.</summary>
    Select = 0,

    /// <summary>The next few megabytes of all hits, in any order.</summary>
    Scan = 1,

    /// <summary>The first matches after a key, without values.</summary>
    KeysAfter = 2,

    /// <summary>The values of those of some keys that still match.</summary>
    Load = 3,
}

/// <summary>
/// An aggregation's request for hits. A group keeps no state between two of them.
/// <code>
///   part   FT.AGGREGATE index query "_FETCH" fetch {the client's other arguments}
///   fetch  kind 1, limit 4, from 4, elapsed 4, {key}
/// </code>
/// </summary>
internal sealed record Fetch(FetchKind Kind, int Limit, params string[] Keys)
{
    private const string Keyword = "_FETCH";

    /// <summary>The id at which a scan continues.</summary>
    public int From { get; init; }

    /// <summary>The time that the command has used already.</summary>
    public int ElapsedMs { get; init; }

    /// <summary>Removes the fetch from a part's arguments. Null if the part asks for all hits at once.</summary>
    public static Fetch? TakeFrom(ref string[] args)
    {
        if (args is not [_, _, _, Keyword, var encoded, ..])
            return null;
        args = [.. args[..3], .. args[5..]];
        return Decode(encoded) is { Kind: <= FetchKind.Load, Limit: >= 0, From: >= 0, ElapsedMs: >= 0 } fetch
            ? fetch
            : throw SearchException.Unsupported(Keyword);
    }

    /// <summary>The arguments of its part. They name the index itself, since an alias may change meanwhile.</summary>
    public string[] PartOf(AggregateRequest request)
    {
        using var bytes = new MemoryStream();
        using var to = new BinaryWriter(bytes, Encoding.Latin1);
        to.Write((byte)Kind);
        to.Write(Limit);
        to.Write(From);
        to.Write(ElapsedMs);
        Array.ForEach(Keys, to.Write);
        var (args, encoded) = (request.Arguments, Encoding.Latin1.GetString(bytes.ToArray()));
        return [args[0], request.Schema.Name, args[2], Keyword, encoded, .. args[3..]];
    }

    public Selection SelectionOf(AggregateRequest request)
    {
        if (Kind == FetchKind.KeysAfter)
            return request.Selection with { Limit = Limit, Load = Load.Nothing };
        var planned = (request.KeyPlan ?? request.Plan).Selection;
        if (Kind != FetchKind.Load)
            return planned with { Offset = Kind == FetchKind.Scan ? 0 : planned.Offset, Limit = Limit };
        var query = new Query.And([new Query.Keys(Keys), request.Selection.WithoutVectors().Query]);
        return new(query) { Order = Order.ByKey, NeedsScores = false, Load = request.Selection.Load };
    }

    private static Fetch? Decode(string encoded)
    {
        using var from = new BinaryReader(new MemoryStream(Encoding.Latin1.GetBytes(encoded)), Encoding.Latin1);
        try
        {
            var fetch = new Fetch((FetchKind)from.ReadByte(), from.ReadInt32())
            {
                From = from.ReadInt32(),
                ElapsedMs = from.ReadInt32(),
            };
            var keys = new List<string>();
            while (from.BaseStream.Position < encoded.Length)
                keys.Add(from.ReadString());
            return fetch with { Keys = [.. keys] };
        }
        catch (Exception error) when (error is IOException or FormatException)
        {
            return null;
        }
    }
}
