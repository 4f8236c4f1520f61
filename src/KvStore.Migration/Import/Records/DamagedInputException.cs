namespace KvStore.Migration.Import.Records;

/// <summary>The input is not valid. The message gives the place and the cause, but not the file.</summary>
internal sealed class DamagedInputException(string message) : Exception(message)
{
    /// <summary>Damage in a text file. The first line is 1.</summary>
    public static DamagedInputException AtLine(long line, string cause) => new($"line {line}: {cause}");

    /// <summary>Damage in a binary file. The first byte is 0.</summary>
    public static DamagedInputException AtByte(long offset, string cause) => new($"byte {offset}: {cause}");
}
