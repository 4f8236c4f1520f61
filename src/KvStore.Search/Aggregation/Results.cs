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

    public void Write(ReplyWriter reply, int start, int count) =>
        ResultList.Write(reply, _total, new ArraySegment<Row>(_rows, start, count), partsPerItem: 1, WriteRow);

    private static Value Printed(Value value, Allowance allowance) =>
        value.Items is { } items ? allowance.Keep(Array.ConvertAll(items, item => Printed(item, allowance)))
        : value.IsNumber ? allowance.Keep(value.ToString())
        : value;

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
        reply.Label("extra_attributes"u8).Map(row.Values.Count(value => !value.IsMissing) + row.Others.Length);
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
