using KvStore.Cli.Lines;

namespace KvStore.Cli.Tests.Lines;

/// <summary>
/// Keys are written as people write them: <c>^A</c> with Ctrl, <c>&lt;Left&gt;</c> by name, anything else as itself.
/// The cursor shows as a bar.
/// </summary>
public sealed class LineEditorTests
{
    private static readonly string[] History = ["SET name john", "GET name", "DEL motto"];

    [Theory]
    [InlineData("GET name", "GET name|")]
    [InlineData("GET name^A", "|GET name")]
    [InlineData("GET name^A^E!", "GET name!|")]
    [InlineData("GET name^U", "|")]
    [InlineData("GET name^A<Right><Right><Right>^K", "GET|")]
    [InlineData("GET name^W", "GET |")]
    [InlineData("GET name  ^W", "GET |")]
    [InlineData("GET name^W^W^W", "|")]
    [InlineData("GET name^W^A^Y", "name|GET ")]
    [InlineData("ab<Left>x<Backspace><Delete>", "a|")]
    [InlineData("<Backspace><Delete><Left>^W^K", "|")]
    [InlineData("one two three^<Left>^<Left>", "one |two three")]
    [InlineData("one two^A^<Right>", "one| two")]
    [InlineData("<Home>a<End>b<Insert><F1>", "ab|")]
    [InlineData("caf\u0065\u0301<Backspace>", "caf|")]
    [InlineData("\U0001F600\U0001F601<Left><Backspace>", "|\U0001F601")]
    public void The_keys_of_a_shell_edit_the_line(string keys, string expected) => Type(keys).ShouldBe(expected);

    [Theory]
    [InlineData("<Up>", "DEL motto|")]
    [InlineData("<Up><Up><Up><Up>", "SET name john|")]
    [InlineData("half<Up><Down>", "half|")]
    [InlineData("half^P^P^N^N^N", "half|")]
    [InlineData("<Up>!<Up><Down>", "DEL motto|")]
    public void Arrows_go_through_the_history_and_back_to_what_was_typed(string keys, string expected) =>
        Type(keys).ShouldBe(expected);

    [Theory]
    [InlineData("^Rname", "GET |name", "(reverse-i-search)`name': ")]
    [InlineData("^Rname^R", "SET |name john", "(reverse-i-search)`name': ")]
    [InlineData("^Rname^R^R", "SET |name john", "(failed reverse-i-search)`name': ")]
    [InlineData("^Rnamex<Backspace>", "GET |name", "(reverse-i-search)`name': ")]
    [InlineData("half^Rmot^G", "half|", null)]
    [InlineData("^Rmot^E!", "DEL motto!|", null)]
    [InlineData("^Rjohn<Down>", "GET name|", null)]
    public void Ctrl_R_finds_the_last_line_that_holds_what_is_typed(string keys, string expected, string? prompt)
    {
        var editor = new LineEditor(History);
        Type(keys, editor).ShouldBe(expected);
        editor.SearchPrompt.ShouldBe(prompt);
    }

    [Theory]
    [InlineData("GET a<Enter>", KeyOutcome.Submitted)]
    [InlineData("^Rname<Enter>", KeyOutcome.Submitted)]
    [InlineData("GET^C", KeyOutcome.Abandoned)]
    [InlineData("^Rname^C", KeyOutcome.Abandoned)]
    [InlineData("^D", KeyOutcome.Ended)]
    [InlineData("ab^A^D", KeyOutcome.Edited)]
    [InlineData("G<Tab>", KeyOutcome.Completing)]
    [InlineData("G^L", KeyOutcome.Clearing)]
    public void Some_keys_are_for_the_terminal_to_act_on(string keys, object outcome)
    {
        var editor = new LineEditor(History);
        var last = KeyOutcome.Edited;
        foreach (var key in Keys(keys))
            last = editor.Press(key);
        last.ShouldBe((KeyOutcome)outcome);
    }

    private static string Type(string keys, LineEditor? editor = null)
    {
        editor ??= new LineEditor(History);
        foreach (var key in Keys(keys))
            editor.Press(key).ShouldBe(KeyOutcome.Edited);
        return editor.Text.Insert(editor.Cursor, "|");
    }

    private static IEnumerable<ConsoleKeyInfo> Keys(string keys)
    {
        for (var at = 0; at < keys.Length; at++)
        {
            var isControl = keys[at] == '^';
            if (isControl)
                at++;
            if (keys[at] == '<')
            {
                var end = keys.IndexOf('>', at);
                yield return new('\0', Named(keys[(at + 1)..end]), shift: false, alt: false, isControl);
                at = end;
            }
            else if (isControl)
            {
                var key = Enum.Parse<ConsoleKey>($"{keys[at]}");
                yield return new((char)(keys[at] - '@'), key, shift: false, alt: false, control: true);
            }
            else
            {
                yield return new(keys[at], ConsoleKey.None, shift: false, alt: false, control: false);
            }
        }
    }

    private static ConsoleKey Named(string name) =>
        Enum.Parse<ConsoleKey>(name is "Left" or "Right" or "Up" or "Down" ? name + "Arrow" : name);
}
