using System.Text;
using KvStore.Commands.Values;

namespace KvStore.Commands.Tests.Patterns;

public sealed class GlobPatternTests
{
    [Theory]
    [InlineData("*", "", true)]
    [InlineData("", "", true)]
    [InlineData("", "a", false)]
    [InlineData("?", "", false)]
    [InlineData("a*b*c", "a--b--c", true)]
    [InlineData("a*b*c", "a--c--b", false)]
    [InlineData("*aab", "aaaab", true)]
    [InlineData("h[^e]llo", "hallo", true)]
    [InlineData("h[c-a]llo", "hbllo", true)]
    [InlineData("[a-]", "-", false)]
    [InlineData("[a-]", "^", true)]
    [InlineData("[\\]]", "]", true)]
    [InlineData("[]a]", "a", false)]
    [InlineData("\\*", "*", true)]
    [InlineData("\\*", "a", false)]
    [InlineData("a\\", "a\\", true)]
    [InlineData("[abc", "b", true)]
    [InlineData("[^]", "x", true)]
    [InlineData("[", "[", false)]
    [InlineData("*\\?", "what?", true)]
    public void Patterns_match_as_in_Redis(string pattern, string text, bool matches) =>
        GlobPattern.IsMatch(Encoding.Latin1.GetBytes(pattern), Encoding.Latin1.GetBytes(text)).ShouldBe(matches);

    [Fact]
    public void Case_can_be_ignored()
    {
        GlobPattern.IsMatch("MAX[A-M]*"u8, "maxmemory"u8, ignoreCase: true).ShouldBeTrue();
        GlobPattern.IsMatch("MAX*"u8, "maxmemory"u8).ShouldBeFalse();
    }

    // These patterns exhaust the backtracking budget and go on in GlobStates. `bench/run patterns` times them.
    [Theory]
    [InlineData("*", "a", "b")]
    [InlineData("*[", "b", "]")]
    [InlineData("a*", "a*", "b")]
    public void The_worst_patterns_are_matched_against_the_longest_key(string begin, string repeated, string end)
    {
        var room = (GlobPattern.MaxBytes - begin.Length - end.Length) / repeated.Length;
        var pattern = Encoding.ASCII.GetBytes(begin + string.Concat(Enumerable.Repeat(repeated, room)) + end);
        var text = Encoding.ASCII.GetBytes(new string('a', 64 * 1024));
        GlobPattern.IsMatch(pattern, text).ShouldBeFalse();
        text[^1] = (byte)'b';
        GlobPattern.IsMatch(pattern, text).ShouldBeTrue();
    }

    [Fact]
    public void One_pass_over_the_states_answers_as_the_simple_way_does()
    {
        string[] pieces = ["*", "?", "a", "b", "[ab]", "[^a]", "[b-c]", "\\a", "\\*", "A"];
        var random = new Random(7);
        var matches = 0;
        for (var round = 0; round < 20_000; round++)
        {
            var length = random.Next(round % 10 == 0 ? 150 : 6);
            var pattern = Encoding.ASCII.GetBytes(string.Concat(random.GetItems(pieces, length)));
            var text = Encoding.ASCII.GetBytes(random.GetItems("abcA*".ToCharArray(), random.Next(8)));
            var ignoreCase = random.Next(2) == 0;
            var expected = GlobPattern.IsMatch(pattern, text, ignoreCase);
            GlobStates.IsMatch(pattern, text, ignoreCase).ShouldBe(
                expected, $"{Encoding.ASCII.GetString(pattern)} on {Encoding.ASCII.GetString(text)}");
            matches += expected ? 1 : 0;
        }
        matches.ShouldBeGreaterThan(1000);
    }

    [Theory]
    [InlineData("KEYS {0}")]
    [InlineData("SCAN 0 MATCH {0}")]
    [InlineData("HSCAN hash 0 MATCH {0}")]
    [InlineData("CONFIG GET {0}")]
    [InlineData("PSUBSCRIBE {0}")]
    [InlineData("PUBSUB CHANNELS {0}")]
    [InlineData("COMMAND LIST FILTERBY PATTERN {0}")]
    public void A_pattern_of_absurd_length_is_refused(string command)
    {
        using var store = new TestStore();
        store.Send(string.Format(null, command, new string('a', 1025)) + "\n")
            .ShouldBe("ERR pattern of 1025 bytes exceeds the limit of 1024 bytes\n");
    }

    [Fact]
    public void So_is_one_in_the_rules_of_a_user()
    {
        using var store = new TestStore();
        var pattern = new string('a', 1025);
        store.Send($"ACL SETUSER ann ~{pattern}\n").ShouldEndWith("A pattern must not exceed 1024 bytes\n");
        store.Send($"ACL SETUSER ann &{pattern}\n").ShouldEndWith("A pattern must not exceed 1024 bytes\n");
    }
}
