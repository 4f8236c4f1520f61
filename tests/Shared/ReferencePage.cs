using System.Runtime.CompilerServices;
using System.Text;

namespace KvStore.Tests;

/// <summary>Builds a Markdown page of <c>docs/reference</c> and compares it with the checked-in file.</summary>
internal sealed class ReferencePage
{
    private const string Variable = "KV_WRITE_PAGES";
    private const int MaxColumns = 120;

    private readonly StringBuilder _text = new();
    private readonly string _file;
    private readonly string _command;

    /// <summary>Starts a page.</summary>
    /// <param name="file">The file name in <c>docs/reference</c>.</param>
    /// <param name="title">The page's heading.</param>
    /// <param name="test">The test class that checks the page, for the command that regenerates it.</param>
    public ReferencePage(string file, string title, Type test)
    {
        _file = file;
        _command = $"{Variable}=1 dotnet test -c Release tests/{test.Assembly.GetName().Name} --filter {test.Name}";
        _text.Append($"# {title}\n");
    }

    /// <summary>The root folder of the repository.</summary>
    public static string Root { get; } = Path.GetFullPath(Path.Combine(Folder(), "../.."));

    public void Heading(string title) => _text.Append($"\n## {title}\n");

    public void Paragraph(string text)
    {
        _text.Append('\n');
        Wrap(text, indent: "");
    }

    public void List(params IEnumerable<string> items)
    {
        _text.Append('\n');
        foreach (var item in items)
            Wrap("* " + item, indent: "  ");
    }

    /// <summary>Starts a table; <see cref="Row"/> adds to it.</summary>
    public void Table(params string[] columns)
    {
        _text.Append('\n');
        Row(columns);
        _text.Append('|').AppendJoin("", columns.Select(static _ => "---|")).Append('\n');
    }

    public void Row(params string[] cells) =>
        _text.Append("| ").AppendJoin(" | ", cells.Select(Escape)).Append(" |\n");

    /// <summary>Fails if the file differs from this page. With <c>KV_WRITE_PAGES=1</c> it writes the file.</summary>
    public void ShouldBeCurrent()
    {
        var page = $"{_text}\nA test generates this page. To update it, run:\n\n```sh\n{_command}\n```\n";
        var path = Path.Combine(Root, "docs", "reference", _file);
        if (Environment.GetEnvironmentVariable(Variable) == "1")
            File.WriteAllText(path, page);
        (File.Exists(path) ? File.ReadAllText(path).ReplaceLineEndings("\n") : "")
            .ShouldBe(page, $"{_file} is out of date. Regenerate it: {_command}");
    }

    private static string Escape(string text) =>
        text.Replace("|", "\\|", StringComparison.Ordinal).Replace("<", "&lt;", StringComparison.Ordinal);

    private static string Folder([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;

    private void Wrap(string text, string indent)
    {
        var line = "";
        foreach (var word in text.Split(' '))
        {
            if (line.Length > 0 && line.Length + 1 + word.Length > MaxColumns)
            {
                _text.Append(line).Append('\n');
                line = indent + word;
            }
            else
            {
                line += (line.Length > 0 ? " " : "") + word;
            }
        }
        _text.Append(line).Append('\n');
    }
}
