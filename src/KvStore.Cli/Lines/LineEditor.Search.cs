namespace KvStore.Cli.Lines;

/// <content>
/// Ctrl-R: looks backwards through the history for a line that holds what is typed. Any key that means something else
/// takes the line that was found, and then does what it always does; Ctrl-G takes back the line from before.
/// </content>
internal sealed partial class LineEditor
{
    private string? _sought;
    private int _foundAt;
    private (string Text, int Cursor) _beforeSearch;

    /// <summary>What stands in the place of the prompt during a search; null otherwise.</summary>
    public string? SearchPrompt =>
        _sought is null ? null : $"({(_foundAt < 0 ? "failed " : "")}reverse-i-search)`{_sought}': ";

    private void BeginSearch()
    {
        _sought = "";
        _foundAt = history.Count;
        _beforeSearch = (Text, Cursor);
    }

    // True where the key belongs to the search, which goes on or was given up with it.
    private bool Seek(ConsoleKeyInfo key)
    {
        var isControl = key.Modifiers.HasFlag(ConsoleModifiers.Control);
        switch (key.Key)
        {
            case ConsoleKey.R when isControl:
                Find(_foundAt - 1);
                return true;
            case ConsoleKey.G when isControl:
                (Text, Cursor) = _beforeSearch;
                _sought = null;
                return true;
            case ConsoleKey.Backspace when _sought!.Length > 0:
                _sought = _sought[..^1];
                Find(history.Count - 1);
                return true;
        }
        if (!isControl && !char.IsControl(key.KeyChar))
        {
            _sought += key.KeyChar;
            Find(Math.Min(_foundAt, history.Count - 1));
            return true;
        }
        _sought = null;
        return false;
    }

    private void Find(int from)
    {
        var at = from;
        while (at >= 0 && !history[at].Contains(_sought!, StringComparison.OrdinalIgnoreCase))
            at--;
        _foundAt = at;
        if (at < 0)
            return;
        _place = at;
        Text = history[at];
        Cursor = Math.Max(Text.IndexOf(_sought!, StringComparison.OrdinalIgnoreCase), 0);
    }
}
