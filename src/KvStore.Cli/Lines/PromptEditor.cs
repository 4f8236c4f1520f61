using System.Text;

namespace KvStore.Cli.Lines;

/// <summary>
/// A prompt on a terminal: gives a <see cref="LineEditor"/> the keys, and shows what has become of the line, with what
/// may follow it.
/// </summary>
internal sealed class PromptEditor(LineHistory history, ICompletions completions) : ILineSource
{
    /// <summary>A person can't choose from a screen full of words.</summary>
    private const int MaxShown = 100;

    private const string ClearScreen = "\u001b[H\u001b[2J";

    /// <summary>Whether the terminal understands the codes that this writes.</summary>
    public static bool IsSupported => Environment.GetEnvironmentVariable("TERM") is not (null or "" or "dumb");

    private static int Width => Console.WindowWidth is > 0 and var width ? width : 80;

    /// <inheritdoc/>
    public async Task<byte[]?> ReadAsync(string prompt)
    {
        // During a command Ctrl-C ends the program; at the prompt it is a key as any other.
        Console.TreatControlCAsInput = true;
        try
        {
            while (true)
            {
                var editor = new LineEditor(history.Lines);
                var outcome = await EditAsync(editor, prompt);
                Draw(editor, prompt, hint: "");
                Console.Write(outcome == KeyOutcome.Abandoned ? "^C\r\n" : "\r\n");
                if (outcome == KeyOutcome.Ended)
                    return null;
                if (outcome == KeyOutcome.Abandoned)
                    continue;
                history.Add(editor.Text);
                return Encoding.UTF8.GetBytes(editor.Text);
            }
        }
        finally
        {
            Console.TreatControlCAsInput = false;
        }
    }

    private static void Draw(LineEditor editor, string prompt, string hint) =>
        Console.Write(LineView.Draw(editor.SearchPrompt ?? prompt, editor.Text, editor.Cursor, hint, Width));

    private async Task<KeyOutcome> EditAsync(LineEditor editor, string prompt)
    {
        var isRepeated = false;
        while (true)
        {
            // What is pasted comes faster than a terminal draws.
            if (!Console.KeyAvailable)
            {
                var isAtEnd = editor.Cursor == editor.Text.Length;
                Draw(editor, prompt, isAtEnd ? await completions.HintAsync(editor.Text) : "");
            }
            var outcome = editor.Press(Console.ReadKey(intercept: true));
            switch (outcome)
            {
                case KeyOutcome.Edited:
                    break;
                case KeyOutcome.Completing:
                    await CompleteAsync(editor, isRepeated);
                    break;
                case KeyOutcome.Clearing:
                    Console.Write(ClearScreen);
                    break;
                default:
                    return outcome;
            }
            isRepeated = outcome == KeyOutcome.Completing;
        }
    }

    // As a shell does: the first Tab writes as much as is certain, the second one shows what there is to choose from.
    private async Task CompleteAsync(LineEditor editor, bool isRepeated)
    {
        var before = editor.Text[..editor.Cursor];
        var words = await completions.FindAsync(before);
        if (words.Count == 0)
            return;
        var start = before.LastIndexOf(' ') + 1;
        var certain = words.Aggregate(CommonStart);
        if (words.Count == 1)
            editor.Complete(start, editor.Text[editor.Cursor..].StartsWith(' ') ? certain : certain + " ");
        else if (certain.Length > before.Length - start)
            editor.Complete(start, certain);
        else if (isRepeated)
            Console.Write("\r\n" + LineView.Columns([.. words.Take(MaxShown)], Width)
                + (words.Count > MaxShown ? $"and {words.Count - MaxShown} more\r\n" : ""));
    }

    private static string CommonStart(string one, string other)
    {
        var length = 0;
        while (length < one.Length && length < other.Length && one[length] == other[length])
            length++;
        return one[..length];
    }
}
