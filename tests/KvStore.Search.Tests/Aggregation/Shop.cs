using System.Text;
using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;
using KvStore.Search.Aggregation;
using KvStore.Search.Language;

namespace KvStore.Search.Tests.Aggregation;

/// <summary>Runs aggregations on a list of hashes, all of which match the query. Arguments contain no blanks.</summary>
internal sealed class Shop
{
    public IndexSchema Schema { get; init; } = SchemaParser.Create(
        "FT.CREATE shop SCHEMA kind TAG name TEXT SORTABLE p AS price NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2"
            .Split(' '));

    public string[] Hashes { get; init; } =
    [
        "kind=fruit name=Pear p=10 tags=a,b",
        "kind=fruit name=apple p=3.0 tags=b",
        "name=Salt",
        "kind=nut name=Pecan p=8",
    ];

    public Cursors Cursors { get; init; } = new(new TestTime(), seed: 1, _ => true, long.MaxValue);

    public static string Written(Action<ReplyWriter> write, ReplyFormat format = ReplyFormat.Resp2, int limit = 1 << 24)
    {
        var buffer = new ReplyBuffer(limit);
        var reply = new ReplyWriter(buffer);
        reply.Begin(format);
        write(reply);
        return Encoding.Latin1.GetString(buffer.Written);
    }

    /// <summary>Prints a reply with arrays in brackets and maps in braces.</summary>
    public static string Show(string reply)
    {
        var lines = new Queue<string>(reply.Split("\r\n"));
        var shown = Next();
        lines.ShouldBe([""]);
        return shown;

        string Many(int count) => string.Join(' ', new int[count].Select(_ => Next()));

        string Next() => lines.Dequeue() switch
        {
            "$-1" or "_" => "null",
            ['$', ..] => lines.Dequeue(),
            ['*', .. var count] => $"[{Many(int.Parse(count))}]",
            ['%', .. var count] => $"{{{Many(2 * int.Parse(count))}}}",
            var line => line[1..],
        };
    }

    public AggregateRequest Parse(string clauses, string query = "*") => AggregateRequest.Parse(
        Schema, ["FT.AGGREGATE", "alias", query, .. clauses.Split(' ')], Cursors, new User("ann", UserRules.None));

    public string Run(string clauses, string query = "*", ReplyFormat format = ReplyFormat.Resp2)
    {
        var request = Parse(clauses, query);
        var hits = Select(request.Selection);
        if (!request.Plan.IsScan)
            return Show(Written(request.Answer(hits, new Budget()), format));
        // A scan has no order.
        var (fold, random) = (new Fold(request.Plan), new Random(clauses.Length));
        foreach (var page in hits.Items.OrderBy(_ => random.Next()).Chunk(3))
            fold.Add([.. page], new Budget());
        return Show(Written(request.Answer(fold.Finish(new Budget()), new Budget()), format));
    }

    public Hits Select(Selection selection) => new(
        Hashes.Length,
        [
            .. Hashes.Select((hash, i) => HitOf(hash, i, selection.Load))
                .Order(selection.Order).Take(selection.Limit).Skip(selection.Offset),
        ]);

    private static Hit HitOf(string hash, int position, Load load)
    {
        var fields = hash.Split(' ').Select(pair => pair.Split('=')).ToDictionary(pair => pair[0], pair => pair[1]);
        var wanted = fields.Keys.Where(_ => load.IsWhole).Select(name => (Path: name, Name: name)).Union(load.Values);
        return new($"k{position:00}")
        {
            Score = position,
            Distance = 1.0 / (position + 1),
            SortNumber = double.Parse(fields.GetValueOrDefault("p", "NaN")),
            Values = [.. wanted.Where(w => fields.ContainsKey(w.Path)).Select(w => (w.Name, (string?)fields[w.Path]))],
        };
    }
}
