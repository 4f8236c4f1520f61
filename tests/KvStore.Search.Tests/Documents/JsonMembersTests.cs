using System.Text;
using KvStore.Search.Documents;

namespace KvStore.Search.Tests.Documents;

public sealed class JsonMembersTests : DocumentTests
{
    private readonly Random _random = new(17);

    [Theory]
    [InlineData("""{"t":"x","v":[#]}""")]
    [InlineData("""{"a":1,"v":[#],"t":"x","z":{"t":"y"}}""")]
    public void An_embedding_does_not_add_to_the_cost_of_loading_a_tag(string document)
    {
        StepsWith(dimensions: 4_000).ShouldBe(StepsWith(dimensions: 100));

        long StepsWith(int dimensions)
        {
            Run("JSON.SET k $ " + document.Replace("#", string.Join(',', Enumerable.Repeat("0.1234567", dimensions))));
            var budget = new Budget();
            new ValueLoader(Schema(path: "$.t"), new(IsWhole: false, [("$.t", "t")])).Read(Keyspace, "k", budget)
                .ShouldBe([("t", "x")]);
            return budget.Steps;
        }
    }

    [Theory]
    [InlineData("""{"t":"y","t":"x"}""", "$.t")]
    [InlineData("""{"t":"y","\u0074":"x"}""", "$.t")]
    [InlineData("""{"a\/b":"x"}""", "$['a/b']")]
    [InlineData("""{"tt":"t","t":{"":"x"}}""", "$.t['']")]
    public void A_name_is_found_however_the_client_wrote_it(string document, string path)
    {
        Run("JSON.SET k $ " + document);
        new ValueLoader(Schema(path: "$.t"), new(IsWhole: false, [(path, "t")])).Read(Keyspace, "k", new())
            .ShouldBe([("t", "x")]);
    }

    [Fact]
    public void Each_member_of_a_random_object_is_found_and_no_other()
    {
        for (var run = 0; run < 500; run++)
        {
            var members = Members(depth: 2);
            var text = Encoding.ASCII.GetBytes(ObjectOf(members));
            foreach (var name in members.Keys.Append(Text(2)))
            {
                Encoding.ASCII.GetString(JsonMembers.Find(text, Encoding.ASCII.GetBytes(name), new()))
                    .ShouldBe(members.GetValueOrDefault(name, ""));
            }
        }
    }

    private static string ObjectOf(Dictionary<string, string> members) =>
        $"{{{string.Join(',', members.Select(member => $"{member.Key}:{member.Value}"))}}}";

    private Dictionary<string, string> Members(int depth) =>
        new int[_random.Next(7)].Select(_ => Text(2)).Distinct().ToDictionary(name => name, _ => Value(depth));

    private string Text(int longest) =>
        $"\"{string.Concat(_random.GetItems(["a", "\\\"", @"\\", ",", ":", "[", "}"], _random.Next(longest + 1)))}\"";

    private string Value(int depth) => _random.Next(depth == 0 ? 3 : 5) switch
    {
        0 => "1.5",
        1 => Text(4),
        2 => Text(800),
        3 => $"[{string.Join(',', Members(depth - 1).Values)}]",
        _ => ObjectOf(Members(depth - 1)),
    };
}
