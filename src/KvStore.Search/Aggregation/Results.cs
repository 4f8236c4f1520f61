using KvStore.Protocol.Resp;
using KvStore.Search.Expressions;
using KvStore.Search.Language;

namespace KvStore.Search.Aggregation;

/// <summary>The finished rows of an aggregation. Numbers are printed in advance, to spare the store's thread.</summary>
internal sealed class Results
{
    private readonly long _total;
    private readonly string[] _names;
    private readonly Row[] _rows;

    public Results(Table table, Columns columns, Allowance allowance)
    {
        (_total, _rows) = (table.Total, [.. table.Rows]);
        _names = [.. Enumerable.Range(0, columns.Count).Select(column => columns[column])];
        Bytes = _names.Sum(name => BytesOf(name));
        foreach (var (values, others) in _rows)
        {
            for (var i = 0; i < values.Length; i++)
                values[i] = Printed(values[i], allowance);
            Bytes += Row.InlineBytes + BytesOf(values);
            foreach (var (name, value) in others)
                Bytes += BytesOf(name) + BytesOf(value);
        }

        long BytesOf(Value value) => allowance.Read(value).Bytes;
    }

    public int Count => _rows.Length;

    /// <summary>An upper estimate of the memory that the rows keep.</summary>
    public long Bytes { get; }

    // RESP2: [total, {[{name, value}]}]
    // RESP3: the map of FT.SEARCH, without ids
    public void Write(ReplyWriter reply, int start, int count)
    {
        var rows = _rows.AsSpan(start, count);
        if (reply.Format != ReplyFormat.Resp3)
        {
            reply.Array(1 + count);
            reply.Integer(_total);
            foreach (var row in rows)
                WriteRow(reply, row);
            return;
        }
        reply.Map(5);
        BeginList(reply, "attributes"u8, 0);
        reply.Simple("format"u8);
        reply.Simple("STRING"u8);
        BeginList(reply, "results"u8, count);
        foreach (var row in rows)
        {
            reply.Map(2);
            reply.Simple("extra_attributes"u8);
            WriteRow(reply, row);
            BeginList(reply, "values"u8, 0);
        }
        reply.Simple("total_results"u8);
        reply.Integer(_total);
        BeginList(reply, "warning"u8, 0);
    }

    private static Value Printed(Value value, Allowance allowance) =>
        value.Items is { } items ? allowance.Keep(Array.ConvertAll(items, item => Printed(item, allowance)))
        : value.IsNumber ? allowance.Keep(value.ToString())
        : value;

    private static void BeginList(ReplyWriter reply, ReadOnlySpan<byte> name, int count)
    {
        reply.Simple(name);
        reply.Array(count);
    }

    private static void WriteValue(ReplyWriter reply, Value value)
    {
        if (value.Items is not { } items)
        {
            reply.Bytes(value.Text);
            return;
        }
        reply.Array(items.Length);
        foreach (var item in items)
            WriteValue(reply, item);
    }

    private void WriteRow(ReplyWriter reply, Row row)
    {
        reply.Map(row.Values.Count(value => !value.IsMissing) + row.Others.Length);
        for (var i = 0; i < _names.Length; i++)
        {
            if (row.Values[i].IsMissing)
                continue;
            reply.Bytes(_names[i]);
            WriteValue(reply, row.Values[i]);
        }
        foreach (var (name, value) in row.Others)
        {
            reply.Bytes(name);
            reply.Bytes(value);
        }
    }
}
