using System.Globalization;
using KvStore.Protocol.Resp;
using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <summary>The layout of a reply to FT.SEARCH. It does not change after the request is parsed.</summary>
internal sealed class SearchReply
{
    public bool HasContent { get; set; } = true;

    public bool HasScores { get; set; }

    public bool HasSortKeys { get; set; }

    public bool IsSortedByDistance { get; set; }

    /// <summary>Null if the distance is not returned.</summary>
    public string? DistanceName { get; set; }

    private int PartsPerHit => 1 + (HasScores ? 1 : 0) + (HasSortKeys ? 1 : 0) + (HasContent ? 1 : 0);

    public void Write(ReplyWriter reply, Hits hits) =>
        ResultList.Write(reply, hits.Total, hits.Items, PartsPerHit, WriteParts);

    // key [score] [sort key] [values]
    private void WriteParts(ReplyWriter reply, Hit hit)
    {
        reply.Label("id"u8).Bytes(hit.Key);
        if (HasScores)
            reply.Label("score"u8).Double(hit.Score);
        if (HasSortKeys)
            reply.Label("sortkey"u8).Bytes(SortKey(hit));
        if (!HasContent)
            return;
        var hasDistance = DistanceName is not null && !double.IsNaN(hit.Distance);
        var values = hasDistance ? Array.FindAll(hit.Values, value => value.Name != DistanceName) : hit.Values;
        reply.Label("extra_attributes"u8).Map(values.Length + (hasDistance ? 1 : 0));
        if (hasDistance)
        {
            reply.Bytes(DistanceName);
            reply.Bytes(hit.Distance.ToString("g12", CultureInfo.InvariantCulture));
        }
        foreach (var (name, value) in values)
        {
            reply.Bytes(name);
            reply.Bytes(value);
        }
    }

    private string? SortKey(Hit hit)
    {
        if (hit.SortText is { } text)
            return "$" + text;
        var number = IsSortedByDistance ? hit.Distance : hit.SortNumber;
        return double.IsNaN(number) ? null : "#" + number.ToString("g17", CultureInfo.InvariantCulture);
    }
}
