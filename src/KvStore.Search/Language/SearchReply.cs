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

    // RESP2: [total, {key, [score], [sort key], [values]}]
    // RESP3: a map whose "results" has a map of the same parts for each hit
    public void Write(ReplyWriter reply, Hits hits)
    {
        if (reply.Format != ReplyFormat.Resp3)
        {
            reply.Array(1 + (hits.Items.Count * PartsPerHit));
            reply.Integer(hits.Total);
            foreach (var hit in hits.Items)
                WriteParts(reply, hit);
            return;
        }
        reply.Map(5);
        Label(reply, "attributes"u8).Array(0);
        Label(reply, "format"u8).Simple("STRING"u8);
        Label(reply, "results"u8).Array(hits.Items.Count);
        foreach (var hit in hits.Items)
        {
            reply.Map(PartsPerHit + 1);
            WriteParts(reply, hit);
            Label(reply, "values"u8).Array(0);
        }
        Label(reply, "total_results"u8).Integer(hits.Total);
        Label(reply, "warning"u8).Array(0);
    }

    private static ReplyWriter Label(ReplyWriter reply, ReadOnlySpan<byte> name)
    {
        if (reply.Format == ReplyFormat.Resp3)
            reply.Simple(name);
        return reply;
    }

    private void WriteParts(ReplyWriter reply, Hit hit)
    {
        Label(reply, "id"u8).Bytes(hit.Key);
        if (HasScores)
            Label(reply, "score"u8).Double(hit.Score);
        if (HasSortKeys)
            Label(reply, "sortkey"u8).Bytes(SortKey(hit));
        if (!HasContent)
            return;
        var hasDistance = DistanceName is not null && !double.IsNaN(hit.Distance);
        var values = hasDistance ? Array.FindAll(hit.Values, value => value.Name != DistanceName) : hit.Values;
        Label(reply, "extra_attributes"u8).Map(values.Length + (hasDistance ? 1 : 0));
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
        if (hit.SortText is not null)
            return "$" + hit.SortText;
        var number = IsSortedByDistance ? hit.Distance : hit.SortNumber;
        return double.IsNaN(number) ? null : "#" + number.ToString("g17", CultureInfo.InvariantCulture);
    }
}
