namespace KvStore.Cli.Lines;

/// <summary>What a key has come to.</summary>
internal enum KeyOutcome
{
    /// <summary>The line, or the place in it, may be another.</summary>
    Edited,

    /// <summary>The line is complete.</summary>
    Submitted,

    /// <summary>The line is given up, and a new one begins.</summary>
    Abandoned,

    /// <summary>There are no more lines.</summary>
    Ended,

    /// <summary>The word before the cursor is to be completed.</summary>
    Completing,

    /// <summary>The screen is to be cleared.</summary>
    Clearing,
}

/// <summary>
/// A line that is being edited, with the keys of a shell. It knows no terminal: keys go in one at a time, and what
/// there is to show can be read off it.
/// </summary>
/// <param name="history">The lines before this one, the last one last.</param>
internal sealed partial class LineEditor(IReadOnlyList<string> history)
{
    private int _place = history.Count;
    private string _draft = "";
    private string _killed = "";

    /// <summary>The line.</summary>
    public string Text { get; private set; } = "";

    /// <summary>The cursor's place in it.</summary>
    public int Cursor { get; private set; }

    /// <summary>Does what a key means.</summary>
    public KeyOutcome Press(ConsoleKeyInfo key)
    {
        if (_sought is not null && Seek(key))
            return KeyOutcome.Edited;
        var isControl = key.Modifiers.HasFlag(ConsoleModifiers.Control);
        switch (key.Key)
        {
            case ConsoleKey.Enter:
            case ConsoleKey.J or ConsoleKey.M when isControl:
                return KeyOutcome.Submitted;
            case ConsoleKey.Tab:
                return KeyOutcome.Completing;
            case ConsoleKey.C when isControl:
                return KeyOutcome.Abandoned;
            case ConsoleKey.D when isControl && Text.Length == 0:
                return KeyOutcome.Ended;
            case ConsoleKey.L when isControl:
                return KeyOutcome.Clearing;
        }
        if (isControl ? !PressControl(key.Key) : !PressPlain(key.Key, key.Modifiers.HasFlag(ConsoleModifiers.Alt)))
            Insert(key);
        return KeyOutcome.Edited;
    }

    /// <summary>Puts a word in the place of the one before the cursor, which begins there.</summary>
    public void Complete(int start, string word)
    {
        Text = Text[..start] + word + Text[Cursor..];
        Cursor = start + word.Length;
    }

    private bool PressControl(ConsoleKey key)
    {
        switch (key)
        {
            case ConsoleKey.A:
                Cursor = 0;
                break;
            case ConsoleKey.E:
                Cursor = Text.Length;
                break;
            case ConsoleKey.U:
                Kill(0, Cursor);
                break;
            case ConsoleKey.K:
                Kill(Cursor, Text.Length);
                break;
            case ConsoleKey.W:
                Kill(WordBefore(), Cursor);
                break;
            case ConsoleKey.Y:
                Complete(Cursor, _killed);
                break;
            case ConsoleKey.R:
                BeginSearch();
                break;
            case ConsoleKey.LeftArrow:
                Cursor = WordBefore();
                break;
            case ConsoleKey.RightArrow:
                Cursor = WordBehind();
                break;
            case ConsoleKey.B:
                return PressPlain(ConsoleKey.LeftArrow, isAlt: false);
            case ConsoleKey.F:
                return PressPlain(ConsoleKey.RightArrow, isAlt: false);
            case ConsoleKey.P:
                return PressPlain(ConsoleKey.UpArrow, isAlt: false);
            case ConsoleKey.N:
                return PressPlain(ConsoleKey.DownArrow, isAlt: false);
            case ConsoleKey.D:
                return PressPlain(ConsoleKey.Delete, isAlt: false);
            case ConsoleKey.H:
                return PressPlain(ConsoleKey.Backspace, isAlt: false);
            default:
                return PressPlain(key, isAlt: false);
        }
        return true;
    }

    private bool PressPlain(ConsoleKey key, bool isAlt)
    {
        switch (key)
        {
            case ConsoleKey.LeftArrow:
                Cursor = TextCells.Previous(Text, Cursor);
                break;
            case ConsoleKey.RightArrow:
                Cursor = Cursor < Text.Length ? TextCells.Next(Text, Cursor) : Cursor;
                break;
            case ConsoleKey.Home:
                Cursor = 0;
                break;
            case ConsoleKey.End:
                Cursor = Text.Length;
                break;
            case ConsoleKey.Backspace when isAlt:
                Kill(WordBefore(), Cursor);
                break;
            case ConsoleKey.Backspace:
                Remove(TextCells.Previous(Text, Cursor), Cursor);
                break;
            case ConsoleKey.Delete when Cursor < Text.Length:
                Remove(Cursor, TextCells.Next(Text, Cursor));
                break;
            case ConsoleKey.UpArrow:
                GoTo(_place - 1);
                break;
            case ConsoleKey.DownArrow:
                GoTo(_place + 1);
                break;
            case ConsoleKey.B when isAlt:
                Cursor = WordBefore();
                break;
            case ConsoleKey.F when isAlt:
                Cursor = WordBehind();
                break;
            default:
                return isAlt;
        }
        return true;
    }

    // A key without a character, or with one that can't be shown, changes nothing.
    private void Insert(ConsoleKeyInfo key)
    {
        if (!char.IsControl(key.KeyChar))
            Complete(Cursor, key.KeyChar.ToString());
    }

    private void Remove(int start, int end)
    {
        Text = Text.Remove(start, end - start);
        Cursor = start;
    }

    private void Kill(int start, int end)
    {
        _killed = Text[start..end];
        Remove(start, end);
    }

    private int WordBefore()
    {
        var at = Cursor;
        while (at > 0 && Text[at - 1] == ' ')
            at--;
        return at == 0 ? 0 : Text.LastIndexOf(' ', at - 1) + 1;
    }

    private int WordBehind()
    {
        var at = Cursor;
        while (at < Text.Length && Text[at] == ' ')
            at++;
        var end = Text.IndexOf(' ', at);
        return end < 0 ? Text.Length : end;
    }

    // What was typed before the first step back is the last place of the history.
    private void GoTo(int place)
    {
        if (place < 0 || place > history.Count)
            return;
        if (_place == history.Count)
            _draft = Text;
        _place = place;
        Text = place == history.Count ? _draft : history[place];
        Cursor = Text.Length;
    }
}
